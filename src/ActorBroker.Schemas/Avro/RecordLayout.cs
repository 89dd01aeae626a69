namespace ActorBroker.Schemas.Avro;

/// <summary>The parts of a record that take bytes. A record adds no bytes of its own, so a validator that visited every field could do
/// exponential work for one byte. With layouts, it visits at most a few nodes per byte.</summary>
/// <param name="Fields">The fields that aren't zero-width.</param>
/// <param name="Height">The nesting depth that every value has: this record, and the records that are directly its fields.</param>
/// <param name="Inner">If all bytes belong to one nested record, the innermost such record. Otherwise null.</param>
/// <param name="InnerDepth">The number of levels between this record and <paramref name="Inner"/>.</param>
internal sealed record RecordLayout(RecordField[] Fields, int Height, RecordType? Inner, int InnerDepth)
{
    /// <summary>The layout of a record that always contains itself, and therefore has no valid value.</summary>
    public static RecordLayout Infinite { get; } = new([], SchemaLimits.MaxValueDepth + 1, null, 0);

    public bool IsZeroWidth { get; } = Fields.Length == 0 && Height <= SchemaLimits.MaxValueDepth;

    /// <summary>Lays out each record after those that it contains. It doesn't recurse, because chains of records can be very long.
    /// </summary>
    public static void Assign(IReadOnlyList<RecordType> records)
    {
        var containers = records.SelectMany(Nested, (outer, inner) => (outer, inner)).ToLookup(edge => edge.inner, edge => edge.outer);
        var waitingFor = records.ToDictionary(record => record, record => Nested(record).Count());
        var ready = new Queue<RecordType>(records.Where(record => waitingFor[record] == 0));
        while (ready.TryDequeue(out var record))
        {
            record.Layout = Of(record);
            foreach (var container in containers[record])
            {
                waitingFor[container]--;
                if (waitingFor[container] == 0) ready.Enqueue(container);
            }
        }
    }

    private static IEnumerable<RecordType> Nested(RecordType record) =>
        record.Fields.Values.Select(field => field.Type).OfType<RecordType>();

    private static RecordLayout Of(RecordType record)
    {
        var fields = record.Fields.Values.Where(field => !field.Type.IsZeroWidth).ToArray();
        var height = 1 + Nested(record).Select(nested => nested.Layout.Height).DefaultIfEmpty().Max();
        return fields is [{ Type: RecordType only }]
            ? new RecordLayout(fields, height, only.Layout.Inner ?? only, only.Layout.InnerDepth + 1)
            : new RecordLayout(fields, height, null, 0);
    }
}

using System.Text.Json;

namespace ActorBroker.Schemas.Avro;

/// <summary>Checks that a reader's schema resolves every value of a writer's schema, by the rules in the "Schema Resolution" section of
/// the Avro specification.</summary>
/// <remarks>A reader chooses a union branch by its kind and name, never by its contents. So nothing is backtracked: the schemas are
/// compatible if every reachable pair of types is, and each pair is checked once, from a queue.</remarks>
internal sealed class SchemaResolution
{
    private readonly AvroType _namingRoot;
    private readonly ResolutionWording _wording;
    private readonly List<Incompatibility> _problems = [];
    private readonly Queue<(AvroType Reader, AvroType Writer, FieldPath Path)> _pending = new();
    private readonly HashSet<(AvroType Reader, AvroType Writer)> _seen = [];
    private readonly Dictionary<UnionType, BranchIndex> _branchIndexes = [];
    private readonly PayloadEncoder _defaults = new(AvroLimits.MaxEncodingSteps(jsonBytes: 0) + SchemaLimits.MaxSchemaBytes);

    /// <summary>Counts toward <see cref="AvroLimits.MaxResolutionSteps"/>.</summary>
    private long _steps;

    private SchemaResolution(AvroType namingRoot, SchemaRole newer)
    {
        _namingRoot = namingRoot;
        _wording = new ResolutionWording(newer);
    }

    public static IReadOnlyList<Incompatibility> Check(AvroType reader, AvroType writer, SchemaRole newer)
    {
        var resolution = new SchemaResolution(newer == SchemaRole.Reader ? reader : writer, newer);
        resolution.Enqueue(reader, writer, FieldPath.Root);
        resolution.Run();
        return resolution._problems;
    }

    private bool IsFull => _problems.Count >= SchemaLimits.MaxIncompatibilities;

    private bool IsExhausted => _steps > AvroLimits.MaxResolutionSteps || _defaults.IsExhausted;

    private void Run()
    {
        while (!IsFull && _pending.TryDequeue(out var pair))
        {
            Compare(pair.Reader, pair.Writer, pair.Path);
            if (!IsExhausted) continue;
            Report(FieldPath.Root, ResolutionWording.TooComplex);
            return;
        }
    }

    private void Enqueue(AvroType reader, AvroType writer, FieldPath path)
    {
        _steps++;
        if (_seen.Add((reader, writer))) _pending.Enqueue((reader, writer, path));
    }

    private void Compare(AvroType reader, AvroType writer, FieldPath path)
    {
        if (reader is UnionType || writer is UnionType)
        {
            CompareBranches(reader, writer, path);
            return;
        }
        if (!KindsMatch(reader.Kind, writer.Kind))
        {
            Report(path, _wording.TypeChanged(reader, writer));
            return;
        }
        if (!NamesMatch(reader, writer)) Report(path, _wording.Renamed((NamedType)reader, (NamedType)writer));
        if (!DecimalsMatch(reader.Logical, writer.Logical)) Report(path, _wording.DecimalChanged(reader.Logical, writer.Logical));
        switch (reader, writer)
        {
            case (RecordType readerRecord, RecordType writerRecord):
                CompareFields(readerRecord, writerRecord, path);
                break;
            case (EnumType { Default: null } readerEnum, EnumType writerEnum):
                _steps += writerEnum.Symbols.Count;
                var unknown = writerEnum.Symbols.Keys.Where(symbol => !readerEnum.Symbols.ContainsKey(symbol)).ToList();
                if (unknown.Count > 0) Report(path, _wording.UnknownSymbols(readerEnum, unknown));
                break;
            case (FixedType readerFixed, FixedType writerFixed) when readerFixed.SizeBytes != writerFixed.SizeBytes:
                Report(path, _wording.SizeChanged(readerFixed, writerFixed));
                break;
            case (CollectionType readerCollection, CollectionType writerCollection):
                Enqueue(readerCollection.Items, writerCollection.Items, path.Items(readerCollection));
                break;
        }
    }

    private void CompareBranches(AvroType reader, AvroType writer, FieldPath path)
    {
        foreach (var written in writer is UnionType union ? union.Branches : [writer])
        {
            if (IsFull || IsExhausted) return;
            if (Match(reader, written) is { } match) Enqueue(match, written, path);
            else Report(path, _wording.BranchMissing(reader, writer, written));
        }
    }

    private AvroType? Match(AvroType reader, AvroType written)
    {
        if (reader is not UnionType union) return KindsMatch(reader.Kind, written.Kind) && NamesMatch(reader, written) ? reader : null;
        if (!_branchIndexes.TryGetValue(union, out var index))
        {
            _steps += union.Branches.OfType<NamedType>().Sum(branch => 1L + branch.Declaration.Aliases.Length);
            index = new BranchIndex(union);
            _branchIndexes.Add(union, index);
        }
        return index.Match(written);
    }

    private void CompareFields(RecordType reader, RecordType writer, FieldPath path)
    {
        foreach (var field in reader.Fields.Values)
        {
            if (IsFull || IsExhausted) return;
            _steps += 1 + field.Aliases.Length;
            var fieldPath = path.Field(field.Name);

            // Libraries disagree about which source wins if the name and an alias both match, so all of them must be readable.
            var sources = field.Aliases.Prepend(field.Name).Select(writer.Fields.GetValueOrDefault).OfType<RecordField>().ToList();
            foreach (var source in sources) Enqueue(field.Type, source.Type, fieldPath);
            if (sources.Count > 0) continue;
            if (field.Default is not { } value) Report(fieldPath, _wording.DefaultMissing(field));
            else if (IsInvalidDefault(field.Type, value)) Report(fieldPath, _wording.DefaultInvalid(field, value));
        }
    }

    private bool IsInvalidDefault(AvroType type, JsonElement value) => !_defaults.IsValidDefault(type, value) && !_defaults.IsExhausted;

    private static bool KindsMatch(AvroKind reader, AvroKind writer) => reader == writer || IsPromotion(writer, reader);

    public static bool IsPromotion(AvroKind from, AvroKind to) => (from, to)
        is (AvroKind.Int, AvroKind.Long or AvroKind.Float or AvroKind.Double)
        or (AvroKind.Long, AvroKind.Float or AvroKind.Double)
        or (AvroKind.Float, AvroKind.Double)
        or (AvroKind.String, AvroKind.Bytes)
        or (AvroKind.Bytes, AvroKind.String);

    private bool NamesMatch(AvroType reader, AvroType writer)
    {
        if (reader is not NamedType named || writer is not NamedType written || named.Name.Simple == written.Name.Simple) return true;
        _steps += named.Declaration.Aliases.Length;
        return named.Declaration.Aliases.Contains(written.Name);
    }

    /// <summary>The specification also rejects a higher precision, but that changes no value, and Confluent's registry allows it.</summary>
    private static bool DecimalsMatch(LogicalType reader, LogicalType writer)
    {
        if (reader.Kind != LogicalKind.Decimal || writer.Kind != LogicalKind.Decimal) return true;
        return reader.Scale == writer.Scale && reader.Precision >= writer.Precision;
    }

    private void Report(FieldPath path, (string Reason, string Fix) problem)
    {
        if (!IsFull) _problems.Add(new Incompatibility(path.Format(_namingRoot), problem.Reason, problem.Fix));
    }
}

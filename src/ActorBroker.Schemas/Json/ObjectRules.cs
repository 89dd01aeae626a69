namespace ActorBroker.Schemas.Json;

/// <summary>Compares the objects that the writer can produce with the object keywords of one of the reader's subschemas.</summary>
/// <remarks>A content model is <i>open</i> if undeclared properties can have any value, <i>closed</i> if they are forbidden, and
/// <i>partially open</i> if they must match a schema.</remarks>
internal sealed class ObjectRules(SchemaComparison comparison, ValueSet values, Subschema reader)
{
    private readonly ObjectKeywords _read = reader.Object ?? ObjectKeywords.None;
    private readonly ComparisonMessages _messages = comparison.Messages;

    public IEnumerable<Incompatibility> Compare()
    {
        if (reader.Object is null) yield break;
        foreach (var name in _read.Required)
            if (!values.Requires(name)) yield return _messages.Required(reader, name);
        var declared = values.Objects.Prepend(_read).SelectMany(keywords => keywords.Properties.Keys);
        foreach (var name in declared)
            foreach (var problem in CompareProperty(name)) yield return problem;
        foreach (var (pattern, schema) in _read.Patterns)
            foreach (var problem in CompareUndeclared(schema, written => SchemasMatching(pattern, written))) yield return problem;
        if (_read.Additional is { } additional)
            foreach (var problem in CompareUndeclared(additional, SchemasOfAdditional)) yield return problem;
        foreach (var problem in CompareOtherKeywords()) yield return problem;
    }

    private IEnumerable<Incompatibility> CompareOtherKeywords()
    {
        foreach (var problem in _messages.Counts(reader, values.PropertyCount, _read.Count, "Properties", "the number of properties"))
            yield return problem;
        foreach (var (name, dependent) in _read.Dependents)
            foreach (var problem in CompareDependent(name, dependent)) yield return problem;
        var writtenNames = values.Objects.Select(written => written.Names).OfType<Subschema>();
        if (_read.Names is { } names && comparison.Compare(writtenNames, names, JsonTypes.String) is not [])
            yield return _messages.Unproven(reader, "propertyNames");
        if (_read.Unevaluated is { } unevaluated && comparison.Compare([], unevaluated) is not [])
            yield return _messages.Unevaluated(reader, "unevaluatedProperties", "additionalProperties");
    }

    private IEnumerable<Incompatibility> CompareProperty(string name)
    {
        var readers = new List<Subschema>();
        _read.CollectSchemas(name, readers, comparison.Budget);
        var writers = values.PropertySchemas(name);
        foreach (var schema in readers)
        {
            var problems = comparison.Compare(writers, schema);
            if (problems is []) continue;
            foreach (var problem in Explain(name, schema, writers) is { } cause ? [cause] : problems) yield return problem;
        }
    }

    // If only one schema declares the property, the content model is a better explanation than the keywords that differ.
    private Incompatibility? Explain(string name, Subschema schema, List<Subschema> writers)
    {
        var declaration = values.Objects.Select(written => written.Properties.GetValueOrDefault(name)).OfType<Subschema>().FirstOrDefault();
        if (declaration is null)
        {
            if (!_read.Properties.ContainsKey(name)) return null;
            return IsOpen(writers) ? _messages.OpenContent(schema, name) : _messages.DeclaredOnlyByReader(schema, name);
        }
        if (_read.Properties.ContainsKey(name)) return null;
        return schema.PossibleTypes == JsonTypes.None
            ? _messages.ClosedContent(declaration, name)
            : _messages.DeclaredOnlyByWriter(declaration, name, schema);
    }

    private bool IsOpen(List<Subschema> writers) => writers.All(writer => comparison.Compare([], writer) is []);

    // Each of the writer's subschemas constrains all properties, so it is enough if one of them is strict enough.
    private Incompatibility[] CompareUndeclared(Subschema schema, Func<ObjectKeywords, IEnumerable<Subschema?>> possibleSchemas)
    {
        var isSafe = values.Objects.DefaultIfEmpty(ObjectKeywords.None).Any(written =>
            possibleSchemas(written).All(writer => comparison.Compare([writer ?? Subschema.Anything], schema) is []));
        if (isSafe) return [];

        // For a map, the change in its values is more useful than the fact that undeclared properties differ.
        if (schema.PossibleTypes != JsonTypes.None && values.Objects.ToList() is [{ Patterns: [], Additional: { } written }])
            return comparison.Compare([written], schema);
        return [_messages.UndeclaredProperties(schema)];
    }

    // Returns subschemas of the writer, one of which applies to each undeclared property whose name matches the pattern.
    private IEnumerable<Subschema?> SchemasMatching(Pattern pattern, ObjectKeywords written)
    {
        foreach (var (other, schema) in written.Patterns)
            if (other.IsSame(pattern, comparison.Budget)) return [schema];
        var overlapping = written.Patterns.Where(other => !other.Pattern.Excludes(pattern, comparison.Budget));
        return overlapping.Select(other => other.Schema).Append(written.Additional);
    }

    // Returns subschemas of the writer, one of which applies to each undeclared property that matches none of the reader's patterns.
    private IEnumerable<Subschema?> SchemasOfAdditional(ObjectKeywords written) =>
        written.Patterns.Where(other => !_read.Patterns.Any(own => own.Pattern.IsSame(other.Pattern, comparison.Budget)))
            .Select(other => other.Schema).Append(written.Additional);

    private Incompatibility[] CompareDependent(string name, Subschema dependent)
    {
        if (comparison.IsEmpty(ValueSet.Of(values.PropertySchemas(name), comparison.Budget))) return [];
        var dependents = values.Objects.SelectMany(written => written.Dependents).ToList();
        comparison.Budget.Spend(dependents.Count * (1L + name.Length / 64));
        var triggered = dependents.Where(written => written.Name == name).Select(written => written.Schema);
        return comparison.CompareInPlace(values.And(triggered), dependent);
    }
}

using System.Runtime.InteropServices;
using System.Text.Json;

namespace ActorBroker.Schemas.Json;

/// <summary>The wording of incompatibilities. Each fix is a change to the new schema: it loosens a new reader, or tightens a new writer.
/// </summary>
internal sealed class ComparisonMessages(SchemaRole newer, StepBudget budget)
{
    public static readonly Incompatibility TooComplex = new("#",
        "The new schema and the old schema are too complex to compare, so compatibility can't be proven.",
        "Use fewer nested combinators and references, or register the schema with the compatibility level NONE.");

    private string Reader => newer == SchemaRole.Reader ? "new schema" : "old schema";
    private string Writer => newer == SchemaRole.Reader ? "old schema" : "new schema";

    public Incompatibility Type(Subschema reader, JsonTypes rejected) => reader.PossibleTypes == JsonTypes.None
        ? Create(reader, $"The {Writer} allows a value here, but the {Reader} allows none.", "Allow the value again.", "Remove the value.")
        : Create(reader, $"The {Writer} allows type {rejected.Describe()}, but the {Reader} allows only {reader.PossibleTypes.Describe()}.",
            loosen: $"Keep allowing {rejected.Describe()}, or use a new property for the new type.",
            tighten: $"Allow only {reader.PossibleTypes.Describe()}, or use a new property for the new type.");

    public Incompatibility Value(Subschema reader, JsonElement value)
    {
        budget.Spend(JsonMarshal.GetRawUtf8Value(value).Length);
        var text = Excerpt.Of(CompactJson.InOriginalOrder(value));
        return Create(reader, $"The {Writer} allows the value {text}, but the {Reader} does not.",
            loosen: $"Keep allowing {text}.",
            tighten: $"Remove {text} from the allowed values.");
    }

    public Incompatibility Enum(Subschema reader) =>
        Create(reader, $"The {Reader} allows only the values in 'enum' or 'const', but the {Writer} has no such list.",
            loosen: "Remove 'enum' or 'const'.",
            tighten: "Keep the old schema's 'enum' or 'const'.");

    public Incompatibility Constraint(Subschema reader, string keyword, string requirement) =>
        Create(reader, $"The {Reader} requires {requirement}, but the {Writer} does not.",
            loosen: $"Remove '{keyword}', or make it no stricter than in the old schema.",
            tighten: $"Make '{keyword}' at least as strict as in the old schema.");

    /// <param name="suffix">The part of the keywords that follows "min" and "max".</param>
    public IEnumerable<Incompatibility> Counts(Subschema reader, CountRange written, CountRange read, string suffix, string subject)
    {
        if (written.Min < read.Min) yield return Constraint(reader, $"min{suffix}", $"{subject} to be at least {read.Min}");
        if (written.Max > read.Max) yield return Constraint(reader, $"max{suffix}", $"{subject} to be at most {read.Max}");
    }

    public Incompatibility Unproven(Subschema reader, string keyword) =>
        Create(reader, $"It can't be proven that every value of the {Writer} satisfies '{keyword}' in the {Reader}.",
            loosen: $"Remove '{keyword}', or keep it as it is in the old schema.",
            tighten: $"Keep '{keyword}' as it is in the old schema.");

    public Incompatibility Unevaluated(Subschema reader, string keyword, string replacement) =>
        Create(reader, $"The {Reader} combines '{keyword}' with other subschemas, so a change here can't be proven to be compatible.",
            loosen: $"Leave this subschema unchanged, or replace '{keyword}' with '{replacement}'.",
            tighten: "Leave this subschema unchanged.");

    public Incompatibility NoAlternative(Subschema reader, string keyword, JsonTypes type) =>
        Create(reader, $"No alternative of '{keyword}' in the {Reader} can be proven to accept every {type.Describe()} that the {Writer} "
                + "allows.",
            loosen: "Keep an alternative for everything that the old schema allows.",
            tighten: "Allow only values that match one of the old schema's alternatives.");

    public Incompatibility Overlap(Subschema reader, Subschema first, Subschema second) =>
        Create(reader, $"A value of the {Writer} might match both '{first.Location}' and '{second.Location}' in the {Reader}, and 'oneOf' "
                + "rejects a value that matches more than one alternative.",
            loosen: "Use 'anyOf', or distinguish the alternatives by a required property with a different 'const' in each.",
            tighten: "Keep 'oneOf' with the old schema's alternatives.");

    public Incompatibility Required(Subschema reader, string name) =>
        Create(reader.Object!.Properties.GetValueOrDefault(name) ?? reader,
            $"The {Reader} requires property {Quote(name)}, but the {Writer} allows it to be missing.",
            loosen: $"Remove {Quote(name)} from 'required'. A 'default' doesn't help, because validation ignores it.",
            tighten: $"Keep {Quote(name)} in 'required'.");

    public Incompatibility OpenContent(Subschema property, string name) =>
        Create(property, $"The {Reader} constrains property {Quote(name)}, which the {Writer} doesn't declare. The {Writer} has an open "
                + $"content model (it allows additional properties), so its data may contain {Quote(name)} with any value.",
            loosen: "Declare the property with the schema {}, which accepts any value. To add typed properties safely, set "
                + "\"additionalProperties\": false from the first version on, or use the compatibility level FORWARD.",
            tighten: "Keep the property, or set \"additionalProperties\": false.");

    public Incompatibility ClosedContent(Subschema property, string name) =>
        Create(property, $"The {Writer} declares property {Quote(name)}, but the {Reader} doesn't, and its content model is closed to it.",
            loosen: "Keep the property as an optional one, or allow additional properties.",
            tighten: "Remove the property, or use the compatibility level BACKWARD and upgrade consumers first.");

    public Incompatibility DeclaredOnlyByReader(Subschema property, string name) =>
        Create(property, $"The {Reader} declares property {Quote(name)}, but the {Writer} has a partially open content model, whose "
                + "'additionalProperties' or 'patternProperties' may allow other values for it.",
            loosen: "Make the property accept every value that the old schema allows for that name.",
            tighten: "Keep the property.");

    public Incompatibility DeclaredOnlyByWriter(Subschema property, string name, Subschema reader) =>
        Create(property, $"The {Writer} declares property {Quote(name)}, but the {Reader} has a partially open content model, whose "
                + $"subschema at '{reader.Location}' may reject its values.",
            loosen: "Keep the property, or make that subschema accept its values.",
            tighten: "Restrict the property to values that match that subschema.");

    public Incompatibility UndeclaredProperties(Subschema reader) =>
        Create(reader, $"The {Writer} allows undeclared properties that the {Reader} may reject.",
            loosen: "Keep 'additionalProperties' and 'patternProperties' at least as permissive as in the old schema.",
            tighten: "Keep 'additionalProperties' and 'patternProperties' at least as strict as in the old schema.");

    public Incompatibility ForbiddenItem(Subschema item, int index) =>
        Create(item, $"The {Writer} allows an item at index {index}, but the {Reader} does not.",
            loosen: "Keep the item, or allow additional items.",
            tighten: $"Limit the length of the array to {index}.");

    public Incompatibility UnconstrainedItem(Subschema item) =>
        Create(item, $"The {Reader} constrains items that can have any value in the {Writer}.",
            loosen: "Remove the constraint on these items.",
            tighten: "Keep the old schema's constraint on these items.");

    private Incompatibility Create(Subschema schema, string reason, string loosen, string tighten)
    {
        var field = schema.Location.ToString();
        budget.Spend(4 + (field.Length + reason.Length) / 8);
        return new(field, reason, newer == SchemaRole.Reader ? loosen : tighten);
    }

    private static string Quote(string name) => $"'{Excerpt.Of(name)}'";
}

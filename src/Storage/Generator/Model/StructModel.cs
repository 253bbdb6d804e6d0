namespace Consul.Fast.Storage.Generator.Model;

/// <summary>A struct declaration. Equal models generate the same code.</summary>
/// <param name="GoName">The type name used in error messages.</param>
/// <param name="ConstructorProperties">The number of leading properties that are constructor parameters.</param>
/// <param name="IsLenient">Unknown fields in JSON bodies are dropped.</param>
/// <param name="IsReply">The struct is an RPC reply, whose encoding may include query metadata fields.</param>
/// <param name="HasZero">The struct has a <c>None</c> member: the shared zero value.</param>
/// <param name="Parts">The inlined parts and their types.</param>
/// <param name="RaftIndex">The protobuf field number of the Raft indexes; 0 if there is none.</param>
/// <param name="EnterpriseMeta">The protobuf field number of the always-empty enterprise metadata; 0 if there is none.</param>
/// <param name="IsLeveled">The struct computes a state level from its values.</param>
internal sealed record StructModel(
    string Namespace, string Name, string GoName, bool IsPublic, bool IsValueType, int ConstructorProperties, bool HasZero, bool IsLenient,
    bool IsReply, EquatableList<FieldModel> Fields, EquatableList<(string Member, string Type)> Parts,
    int RaftIndex, int EnterpriseMeta, bool IsLeveled)
{
    /// <summary>Whether the struct has a protobuf encoding.</summary>
    public bool IsNumbered => Fields.Any(static item => item.Number > 0);

    public string FullName => $"global::{Namespace}.{Name}";

    /// <summary>Returns whether the field, or the inlined part that contains it, is a constructor parameter.</summary>
    public bool IsInConstructor(FieldModel field) =>
        Fields.Select(static other => other.Property).Distinct().Take(ConstructorProperties).Contains(field.Property);

    /// <summary>
    /// Returns the properties in order with their value expressions. An inlined part is constructed from its fields' values.
    /// </summary>
    /// <param name="getValue">Returns a field's value expression, or null to leave the field unset.</param>
    public IEnumerable<(string Member, string Value)> Properties(Func<FieldModel, string?> getValue)
    {
        var done = new HashSet<string>(StringComparer.Ordinal);
        foreach (FieldModel field in Fields)
        {
            if (field.Part.Length == 0)
            {
                if (getValue(field) is { } value) yield return (field.Member, value);
            }
            else if (done.Add(field.Part))
            {
                string type = Parts.First(part => part.Member == field.Part).Type;
                IEnumerable<string> inner =
                    from part in Fields
                    where part.Part == field.Part
                    let value = getValue(part)
                    where value is not null
                    select $"{part.Member.Substring(part.Part.Length + 1)} = {value}";
                yield return (field.Part, $"new {type}() {{ {string.Join(", ", inner)} }}");
            }
        }
    }
}

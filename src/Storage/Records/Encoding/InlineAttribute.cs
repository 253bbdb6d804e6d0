namespace Consul.Fast.Storage.Records;

/// <summary>
/// Inlines the listed fields of a nested struct into the containing struct, in this order; its other fields are omitted. The nested struct
/// needs a parameterless constructor.
/// </summary>
/// <param name="names">The fields' names in Consul; <c>ID=ServiceID</c> renames a field.</param>
[AttributeUsage(AttributeTargets.Property, AllowMultiple = true)]
public sealed class InlineAttribute(params string[] names) : Attribute
{
    public IReadOnlyList<string> Names => names;

    /// <summary>Writes the fields even when they are empty, and never as null.</summary>
    public bool Always { get; set; }

    /// <summary>Writes the fields as users write them in JSON: unset fields are omitted, and durations are strings.</summary>
    public bool IfSet { get; set; }
}

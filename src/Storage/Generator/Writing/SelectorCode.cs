using Consul.Fast.Storage.Generator.Model;

namespace Consul.Fast.Storage.Generator.Writing;

/// <summary>Generates the selectors available to filter expressions: one property per struct, named after the struct.</summary>
internal static class SelectorCode
{
    public static string Generate(HostModel host) => HostCode.Generate(host, ["Consul.Fast.Daemon.Filter"], AddSelectors);

    private static void AddSelectors(CodeText code, StructModel model)
    {
        // Initialize lazily: static fields in another file may need the property before this file's fields are initialized.
        code.Line($"public static RecordSelectable<{model.FullName}> {model.Name} => field ??= new RecordSelectable<{model.FullName}>()");
        foreach (FieldModel field in model.Fields)
        {
            if (field.IsIndex || field.Options.Has(FieldFlags.NotInFilter)) continue;
            if (Selector(field) is { } selector) code.Line("    " + selector);
        }

        code.Line("    ;");
    }

    /// <returns>Null for fields that filter expressions cannot select.</returns>
    private static string? Selector(FieldModel field)
    {
        string get = $"\"{field.Key}\", static record => record.{field.Member}";
        return field.Type switch
        {
            { Shape: Shape.Text } => $".Text({get})",
            { Shape: Shape.Flag, IsNullable: false } => $".Flag({get})",
            { Shape: Shape.Int32 or Shape.Int64, IsNullable: false } => $".Number({get})",
            { Shape: Shape.List or Shape.Map, Item: { } item } => Kind(field.Type) is { } kind ? $".Field({get}, {kind})" : null,
            { IsMarked: true, IsNullable: false } => $".Field({get}, {field.Type.SimpleName})",
            { IsMarked: true, Standin.Length: > 0 } => $".Field({get} ?? {field.Type.Standin}, {field.Type.SimpleName})",
            _ => null,
        };
    }

    private static string? Kind(TypeModel type) => type switch
    {
        { Shape: Shape.Text } => "StringSelectable.Instance",
        { Shape: Shape.Struct, IsMarked: true } => type.SimpleName,
        { Shape: Shape.List, Item.Shape: Shape.Text } => "StringListSelectable.Instance",
        { Shape: Shape.List, Item: { } item } => Kind(item) is { } kind ? $"new ListSelectable<{item.Name}>({kind})" : null,
        { Shape: Shape.Map, Item: { } item } => Kind(item) is { } kind ? $"new MapSelectable<{item.Name}>({kind})" : null,
        _ => null,
    };
}

using Consul.Fast.Storage.Generator.Model;

namespace Consul.Fast.Storage.Generator.Writing;

/// <summary>
/// Generates methods, named after each struct, that read structs from config file blocks. If the host defines the method itself, the
/// generated one is named <c>…Fields</c> so the host's method can call it.
/// </summary>
internal static class BlockReaderCode
{
    public static string Generate(HostModel host) => HostCode.Generate(
        host, ["Consul.Fast.Daemon.Config.Definitions"], (code, model) => AddRead(code, model, host.Own.Contains(model.Name)));

    private static void AddRead(CodeText code, StructModel model, bool hasOwn) => code.Construct(
        $"public static {model.FullName} {model.Name}{(hasOwn ? "Fields" : "")}(BlockFields fields) => new", model,
        field => IsInFiles(field) || model.IsInConstructor(field) ? Value(field) : null);

    private static bool IsInFiles(FieldModel field) =>
        !field.Options.Has(FieldFlags.NotInFiles) && !field.Options.Has(FieldFlags.NotInJson);

    private static string Value(FieldModel field)
    {
        TypeModel type = field.Type;
        if (!IsInFiles(field)) return type.Default;
        string names = field.Options.Has(FieldFlags.NameInFiles) ? $"\"{field.FileKey}\", \"{field.Key}\"" : $"\"{field.FileKey}\"";
        string read = type switch
        {
            { Shape: Shape.Text } => $"fields.Text({names})",
            { Shape: Shape.Flag, IsNullable: true } => $"fields.OptionalFlag(\"{field.FileKey}\")",
            { Shape: Shape.Flag } => $"fields.Flag({names})",
            _ when field.IsDuration => $"fields.DurationNs({names})",
            { Shape: Shape.Int64 } => $"fields.Int({names})",
            { Shape: Shape.List, Item.Shape: Shape.Text } => $"fields.Strings({names})",
            { Shape: Shape.List } => $"fields.Blocks({names}, {type.Item!.SimpleName})",
            { Shape: Shape.Map, Item.Shape: Shape.Text } => $"fields.StringMap({names})",
            { Shape: Shape.Map, Item.Shape: Shape.List } => $"fields.StringListMap({names})",
            { Shape: Shape.Map } => $"fields.BlockMap({names}, {type.Item!.SimpleName})",
            { IsMarked: true } => $"fields.Block({names}, {type.SimpleName})",
            _ => $"fields.{type.SimpleName}({names})",
        };
        return type.Shape is Shape.List or Shape.Map or Shape.Struct && !type.IsNullable ? $"{read} ?? {type.Default}" : read;
    }
}

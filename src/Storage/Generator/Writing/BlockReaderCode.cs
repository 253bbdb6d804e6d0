using Consul.Fast.Storage.Generator.Model;

namespace Consul.Fast.Storage.Generator.Writing;

/// <summary>
/// Generates methods, named after each struct, that read structs from config file blocks. If the host defines the method itself, the
/// generated one is named <c>…Fields</c> so the host's method can call it.
/// </summary>
internal static class BlockReaderCode
{
    public static string Of(HostModel host)
    {
        var code = new CodeText();
        code.Line("using Consul.Fast.Daemon.Config.Definitions;").Line();
        code.Line($"namespace {host.Namespace};").Line();
        code.Open($"partial class {host.Name}");
        for (int i = 0; i < host.Structs.Count; i++)
        {
            if (i > 0) code.Line();
            AddRead(code, host.Structs[i], host.Own.Contains(host.Structs[i].Name));
        }

        return code.Close().ToString();
    }

    private static void AddRead(CodeText code, StructModel model, bool hasOwn)
    {
        (string Member, string Value)[] properties =
            [.. model.Properties(field => IsInFiles(field) || model.IsInConstructor(field) ? Value(field) : null)];
        string given = string.Join(", ", properties.Take(model.ConstructorProperties).Select(static property => property.Value));
        code.Open($"public static {model.FullName} {model.Name}{(hasOwn ? "Fields" : "")}(BlockFields fields) => new({given})");
        foreach ((string member, string value) in properties.Skip(model.ConstructorProperties)) code.Line($"{member} = {value},");
        code.Close(";");
    }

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

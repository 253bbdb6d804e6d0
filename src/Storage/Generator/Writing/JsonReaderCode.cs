using Consul.Fast.Storage.Generator.Model;

namespace Consul.Fast.Storage.Generator.Writing;

/// <summary>
/// Generates methods, named after each struct, that read structs from JSON bodies. If the host defines the method itself, the generated one
/// is named <c>…Fields</c> so the host's method can call it.
/// </summary>
internal static class JsonReaderCode
{
    public static string Generate(HostModel host) =>
        HostCode.Generate(host, ["Consul.Fast.Daemon.Json"], (code, model) => AddRead(code, model, host.Own.Contains(model.Name)));

    private static void AddRead(CodeText code, StructModel model, bool hasOwn)
    {
        code.Open($"public static {model.FullName} {model.Name}{(hasOwn ? "Fields" : "")}(JsonFields fields)");
        if (model.IsLenient) code.Line("fields.Lenient();");
        code.Construct(
            $"return new {model.FullName}", model,
            field => !field.Options.Has(FieldFlags.NotInJson) || model.IsInConstructor(field) ? Value(field) : null);
        code.Close();
    }

    private static string Value(FieldModel field)
    {
        if (field.Options.Has(FieldFlags.NotInJson)) return field.Type.Default;
        string names = string.Join(", ", field.Options.Aliases.Prepend(field.Key).Select(static name => $"\"{name}\""));
        TypeModel type = field.Type;
        string read = type switch
        {
            { Shape: Shape.Text } when field.Options.GoType.Length > 0 => $"fields.Named(\"{field.Options.GoType}\", {names})",
            { Shape: Shape.Text } => $"fields.String({names})",
            { Shape: Shape.Flag, IsNullable: true } => $"fields.Has({names}) ? fields.Bool({names}) : null",
            { Shape: Shape.Flag } => $"fields.Bool({names})",
            _ when field.IsDuration => $"fields.DurationNs({names})",
            { Shape: Shape.Int32 } => $"fields.Int32({names})",
            { Shape: Shape.Int64 } => $"fields.Int({names})",
            { Shape: Shape.UInt64 } => $"fields.UInt64({names})",
            { Shape: Shape.Float } => $"fields.Double({names})",
            { Shape: Shape.Bytes } => $"fields.Bytes({names})",
            { Shape: Shape.List, Item.Shape: Shape.Text } => $"fields.Strings({names})",
            { Shape: Shape.List, Item.Shape: Shape.Float } => $"fields.Doubles({names})",
            { Shape: Shape.List, Item.IsNullable: true } => $"fields.List(\"{type.Item!.GoName}\", {type.Item.SimpleName}, {names})",
            { Shape: Shape.List } => $"fields.Rows(\"{type.Item!.GoName}\", {type.Item.SimpleName}, {names})",
            { Shape: Shape.Map, Item.Shape: Shape.Text } => $"fields.StringMap({names})",
            { Shape: Shape.Map, Item.Shape: Shape.List } => $"fields.StringListMap({names})",
            { Shape: Shape.Map } => $"fields.Map(\"{type.Item!.GoName}\", {type.Item.SimpleName}, {names})",
            { IsMarked: true } => $"fields.Nested(\"{type.GoName}\", {type.SimpleName}, {names})",
            _ => $"fields.{type.SimpleName}({names})",
        };
        bool mayBeNull = type.Shape is Shape.Bytes or Shape.List or Shape.Map || type is { Shape: Shape.Struct, IsMarked: true };
        return mayBeNull && !type.IsNullable ? $"{read} ?? {type.Default}" : read;
    }
}

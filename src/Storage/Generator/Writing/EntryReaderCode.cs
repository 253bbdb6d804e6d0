using Consul.Fast.Storage.Generator.Model;

namespace Consul.Fast.Storage.Generator.Writing;

/// <summary>
/// Generates methods, named after each struct, that read structs from user-written config entries. A field is matched by its name or its
/// config file key.
/// </summary>
internal static class EntryReaderCode
{
    public static string Generate(HostModel host) => HostCode.Generate(host, ["Consul.Fast.Daemon.Config.Entries"], AddRead, AddDispatch);

    private static void AddRead(CodeText code, StructModel model) => code.Construct(
        $"public static {model.FullName} {model.Name}(EntryFields fields) => new", model,
        static field => field.IsIndex ? null : Value(field));

    private static void AddDispatch(CodeText code, EquatableList<KindModel> kinds)
    {
        code.Open($"public static global::System.Func<EntryFields, {KindModel.Interface}>? Find(string kind) => kind switch");
        foreach (KindModel kind in kinds) code.Line($"\"{kind.Kind}\" => {kind.Name},");
        code.Line("_ => null,").Close(";");
    }

    private static string Value(FieldModel field)
    {
        TypeModel type = field.Type;
        string names = $"\"{field.Key}\", \"{field.FileKey}\"";
        string goType = field.Options.GoType.Length > 0 ? $", \"{field.Options.GoType}\"" : "";
        string read = type switch
        {
            { Shape: Shape.Text } => $"fields.Text({names}{goType})",
            { Shape: Shape.Flag } => $"fields.Flag({names})",
            { IsNullable: true } when field.IsDuration => $"fields.DurationNsIfSet({names})",
            _ when field.IsDuration => $"fields.DurationNs({names})",
            { Shape: Shape.Int64, IsNullable: true } => $"fields.IntIfSet({names})",
            { Shape: Shape.Int64 } when field.Options.Default != 0 => $"fields.IntIfSet({names}) ?? {field.Default}",
            { Shape: Shape.Int64 } => $"fields.Int({names})",
            { Shape: Shape.UInt64 } => $"fields.UInt({names}{goType})",
            { Shape: Shape.Bytes } => $"fields.Bytes({names})",
            { Shape: Shape.Single } => $"fields.Single({names})",
            { Shape: Shape.List, Item.Shape: Shape.Text } => $"fields.Texts({names})",
            { Shape: Shape.List, Item.Shape: Shape.UInt64 } => $"fields.UInts({names}{goType})",
            { Shape: Shape.List } => $"fields.List({names}, {type.Item!.SimpleName})",
            { Shape: Shape.Map, Item.Shape: Shape.Text } => $"fields.TextMap({names})",
            { Shape: Shape.Map } => $"fields.Map({names}, {type.Item!.SimpleName})",
            { IsMarked: true } => $"fields.Part({names}, {type.SimpleName})",
            _ => $"fields.{type.SimpleName}({names})",
        };
        return type.Shape is Shape.List or Shape.Map or Shape.Struct && !type.IsNullable ? $"{read} ?? {type.Default}" : read;
    }
}

using Consul.Fast.Storage.Generator.Model;

namespace Consul.Fast.Storage.Generator.Writing;

/// <summary>
/// Generates methods, named after each struct, that list all fields, whether set or not. If the host defines the method itself, the
/// generated one is named <c>…Fields</c> so the host's method can call it.
/// </summary>
internal static class DebugGroupCode
{
    public static string Generate(HostModel host) =>
        HostCode.Generate(host, ["Consul.Fast.Net.GoCompat"], (code, model) => AddList(code, model, host.Own.Contains(model.Name)));

    private static void AddList(CodeText code, StructModel model, bool hasOwn)
    {
        code.Line($"public static DebugGroup {model.Name}{(hasOwn ? "Fields" : "")}({model.FullName} value) => new(").Line("[");
        foreach (FieldModel field in model.Fields.Where(static field => !field.Options.Has(FieldFlags.InputOnly)))
        {
            code.Line($"    (\"{field.Key}\", {Value(field, field.FormatAccess("value"))}),");
        }

        code.Line("]);");
    }

    private static string Value(FieldModel field, string value) => field.Type switch
    {
        _ when field.IsDuration => $"GoDuration.ToTimeSpan({value})",
        { Shape: Shape.List, Item: { IsMarked: true } item } => $"DebugGroup.List({value}, {item.SimpleName})",
        { Shape: Shape.Map, Item: { IsMarked: true } item } => $"DebugGroup.Map({value}, {item.SimpleName})",
        { Shape: Shape.List } => $"DebugGroup.List({value})",
        { Shape: Shape.Map } => $"DebugGroup.Map({value})",
        { IsMarked: true, IsNullable: true } type => $"{value} is {{ }} {field.Local} ? {type.SimpleName}({field.Local}) : null",
        { IsMarked: true } type => $"{type.SimpleName}({value})",
        { Shape: Shape.Struct } => $"DebugGroup.Map({value})",
        _ => value,
    };
}

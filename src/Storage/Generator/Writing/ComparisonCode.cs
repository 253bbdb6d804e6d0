using Consul.Fast.Storage.Generator.Model;

namespace Consul.Fast.Storage.Generator.Writing;

/// <summary>
/// Generates <c>Same</c> methods that compare structs by content, ignoring their indexes. The host defines list and map equality with its
/// own <c>SameList</c> and <c>SameMap</c>. If the host defines <c>Same</c> itself, the generated method is named <c>SameFields</c> so the
/// host's method can call it.
/// </summary>
internal static class ComparisonCode
{
    public static string Generate(HostModel host) =>
        HostCode.Generate(host, [], (code, model) => AddSame(code, model, host.Own.Contains(model.Name)), AddDispatch);

    private static void AddDispatch(CodeText code, EquatableList<KindModel> kinds)
    {
        code.Open($"public static bool SameConfigEntry({KindModel.Interface} left, {KindModel.Interface} right) => left switch");
        foreach (KindModel kind in kinds) code.Line($"{kind.FullName} typed => Same(typed, right as {kind.FullName}),");
        code.Line("_ => false,").Close(";");
    }

    private static void AddSame(CodeText code, StructModel model, bool hasOwn)
    {
        string type = model.FullName + (model.IsValueType ? "" : "?");
        code.Open($"public static bool Same{(hasOwn ? "Fields" : "")}({type} left, {type} right)");
        if (!model.IsValueType)
        {
            code.Line("if (ReferenceEquals(left, right)) return true;");
            code.Line("if (left is null || right is null) return false;");
        }

        // Compare the cheapest fields first.
        FieldModel[] compared = [.. model.Fields.Where(IsCompared).OrderBy(static field => field.Type.Shape)];
        for (int i = 0; i < compared.Length; i++)
        {
            string line = Compare(compared[i].Type, $"left.{compared[i].Member}", $"right.{compared[i].Member}");
            code.Line($"{(i == 0 ? "return " : "    && ")}{line}{(i == compared.Length - 1 ? ";" : "")}");
        }

        if (compared.Length == 0) code.Line("return true;");
        code.Close();
    }

    private static bool IsCompared(FieldModel field) => !field.Options.Has(FieldFlags.NotCompared) && !field.IsIndex;

    private static string Compare(TypeModel type, string left, string right) => type.Shape switch
    {
        Shape.Struct => $"Same({left}, {right})",
        Shape.List => $"SameList({left}, {right}, {ItemComparer(type.Item!)})",
        Shape.Map => $"SameMap({left}, {right}, {ItemComparer(type.Item!)})",
        Shape.Memory => $"global::System.MemoryExtensions.SequenceEqual<byte>({left}.Span, {right}.Span)",
        Shape.Bytes => $"global::System.MemoryExtensions.SequenceEqual<byte>({left}, {right})",
        _ => $"{left} == {right}",
    };

    private static string ItemComparer(TypeModel item) =>
        item.Shape == Shape.Struct ? "Same" : $"static (a, b) => {Compare(item, "a", "b")}";
}

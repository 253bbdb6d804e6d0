using Consul.Fast.Storage.Generator.Model;

namespace Consul.Fast.Storage.Generator.Writing;

/// <summary>Generates a struct's msgpack codec, which encodes all fields sorted by key and decodes them in any order.</summary>
internal static class CodecCode
{
    public static string Generate(StructModel model)
    {
        FieldModel[] sorted = [.. model.Fields.Where(IsReplicated).OrderBy(static field => field.Key, StringComparer.Ordinal)];
        CodeText code = new CodeText().Header(model.Namespace, "Consul.Fast.Net.MsgPack", "Consul.Fast.Storage.Records");
        code.Line($"/// <summary>Consul's {model.GoName} in msgpack.</summary>");
        code.Open($"{(model.IsPublic ? "public" : "internal")} static class {model.Name}Codec");
        AddWrite(code, model, sorted);
        code.Line();
        AddRead(code, model, sorted);
        if (model.IsReply) ReplyCode.Add(code, model, sorted);
        return code.Close().ToString();
    }

    /// <summary>Emits code that writes a field's key and value.</summary>
    public static void AddField(CodeText code, FieldModel field)
    {
        if (Omission(field) is { } condition) code.Line($"if (!({condition}))").Line("{");
        code.Line($"writer.WriteKey(\"{field.Key}\"u8);");
        string value = field.FormatAccess("value"), arguments = $"given{field.Identifier}";
        if (field.Options.Has(FieldFlags.EmptyAsNil)) value += $" is {{ Count: > 0 }} {arguments} ? {arguments} : null";
        code.Line(ValueCode.Write(field.Type, "writer", value, arguments));
        if (Omission(field) is not null) code.Line("}");
    }

    /// <summary>Returns the terms to subtract from the field count for omitted fields.</summary>
    public static string Omitted(FieldModel[] sorted) =>
        string.Concat(sorted.Select(Omission).OfType<string>().Select(static condition => $" - ({condition} ? 1 : 0)"));

    /// <summary>Emits code that reads all fields into local variables.</summary>
    /// <param name="other">Statements that read the value of an unknown <c>_key</c>.</param>
    public static void AddFields(CodeText code, FieldModel[] sorted, params string[] other)
    {
        foreach (FieldModel field in sorted) code.Line($"{field.Type.Name} {field.Local} = {field.Default};");
        string keys = string.Concat(sorted.Select(static field => $"\\u{field.Key.Length:x4}{field.Key}"));
        code.Line($"var _keys = new KeyOrder(\"{keys}\"u8);");
        code.Open("for (int _left = reader.EnterMap(); _left > 0 && !reader.Failed; _left--)");
        if (other.Length > 0) code.Line("global::System.ReadOnlySpan<byte> _key = reader.ReadKey();");
        code.Open($"switch (_keys.Find({(other.Length > 0 ? "_key" : "reader.ReadKey()")}))");
        for (int i = 0; i < sorted.Length; i++)
        {
            string read = ValueCode.Read(sorted[i].Type, "reader", sorted[i].Options.Has(FieldFlags.Recurs));
            code.Line($"case {i}:").Line($"    {sorted[i].Local} = {read};").Line("    break;");
        }

        code.Line("default:");
        foreach (string line in other.DefaultIfEmpty("reader.Skip();")) code.Line("    " + line);
        code.Line("    break;").Close().Close().Line();
        code.Line("reader.LeaveMap();");
    }

    /// <summary>Emits code that constructs the struct from the local variables.</summary>
    public static void AddCreation(CodeText code, StructModel model, string before) => code.Construct(
        $"{before} new {model.Name}", model,
        field => IsReplicated(field) ? field.Local : model.IsInConstructor(field) ? field.Type.Default : null);

    private static bool IsReplicated(FieldModel field) => !field.Options.Has(FieldFlags.InputOnly);

    private static void AddWrite(CodeText code, StructModel model, FieldModel[] sorted)
    {
        code.Open($"public static void Write(MsgPackWriter writer, {model.Name}{(model.IsValueType ? "" : "?")} value)");
        if (!model.IsValueType)
        {
            code.Open("if (value is null)").Line("writer.WriteNil();").Line("return;").Close().Line();
        }

        if (model.IsLeveled) code.Line("LevelBuffer.Inspect(writer, value);");
        code.Line($"writer.WriteMapHeader({sorted.Length}{Omitted(sorted)});");
        foreach (FieldModel field in sorted) AddField(code, field);
        code.Close();
    }

    /// <summary>Returns the condition under which a field is omitted, or null if it is always written.</summary>
    private static string? Omission(FieldModel field)
    {
        if (field.Options.Level > 0) return LevelOmission(field);
        return field.Options.Has(FieldFlags.OmitEmptyInMsgPack) ? ValueCode.IsUnset(field.Type, field.FormatAccess("value")) : null;
    }

    /// <summary>Returns the omission condition of a field with a state level. Evaluating it reports the level to the output.</summary>
    private static string LevelOmission(FieldModel field)
    {
        string value = $"value.{field.Member}";
        string isEmpty = field.Type is { IsNullable: true, IsCounted: true }
            ? $"{value} is not {{ Count: > 0 }}"
            : ValueCode.IsUnset(field.Type, value) ?? "false";
        string name = field.Options.Feature.Length > 0 ? field.Options.Feature : $"records with the field {field.Key}";
        string describes = field.Options.Has(FieldFlags.Describes) ? "true" : "false";
        return $"({isEmpty} || LevelBuffer.Omits(writer, new StateFeature({field.Options.Level}, \"{name}\"), {describes}))";
    }

    private static void AddRead(CodeText code, StructModel model, FieldModel[] sorted)
    {
        code.Open($"public static {model.Name} Read(ref MsgPackReader reader)");
        AddFields(code, sorted);
        if (model.HasZero && Unset(model) is { } condition) code.Line($"if ({condition}) return {model.Name}.None;");
        AddCreation(code, model, "return");
        code.Close();
    }

    /// <summary>Returns a condition that is true when no field is set, or null if some field cannot be tested for that.</summary>
    public static string? Unset(StructModel model)
    {
        string?[] conditions = [.. model.Fields.Where(IsReplicated).Select(static field => ValueCode.IsUnset(field.Type, field.Local))];
        return conditions.Contains(null) ? null : string.Join(" && ", conditions);
    }
}

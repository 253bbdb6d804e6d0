using Consul.Fast.Storage.Generator.Model;

namespace Consul.Fast.Storage.Generator.Writing;

/// <summary>
/// Generates a struct's protobuf codec. Encoding writes fields in number order, omits zero values and always writes nested messages.
/// Decoding accepts any order and leaves unnumbered fields unset.
/// </summary>
internal static class ProtobufCode
{
    private const string Parts = "ProtobufParts";

    public static string Generate(StructModel model)
    {
        CodeText code = new CodeText().Header(model.Namespace, "Consul.Fast.Net.Protobuf", "Consul.Fast.Storage.Records");
        code.Line($"/// <summary>Consul's {model.GoName} in protobuf.</summary>");
        code.Open($"{(model.IsPublic ? "public" : "internal")} static class {model.Name}Protobuf");
        AddWrite(code, model);
        code.Line();
        AddRead(code, model);
        return code.Close().ToString();
    }

    private static void AddWrite(CodeText code, StructModel model)
    {
        var writes = new SortedDictionary<int, string>();
        foreach (FieldModel field in model.Fields.Where(static field => field.Number > 0))
            writes.Add(field.Number, Write(field, field.FormatAccess("value")));
        if (model.RaftIndex > 0)
            writes.Add(model.RaftIndex, $"{Parts}.WriteRaftIndex(writer, {model.RaftIndex}, value.CreateIndex, value.ModifyIndex);");
        if (model.EnterpriseMeta > 0) writes.Add(model.EnterpriseMeta, $"writer.WriteBytes({model.EnterpriseMeta}, default);");
        code.Open($"public static void Write(ProtobufWriter writer, {model.Name} value)");
        foreach (string write in writes.Values) code.Line(write);
        code.Close();
    }

    private static string Write(FieldModel field, string value)
    {
        int number = field.Number;
        TypeModel type = field.Type;
        if (field.IsDuration) return $"{Parts}.WriteDuration(writer, {number}, {value});";
        return type.Shape switch
        {
            Shape.List when type.Item!.Shape == Shape.Text => $"{Parts}.WriteStrings(writer, {number}, {value});",
            Shape.List => $"{Parts}.WriteList(writer, {number}, {value}, {Class(type.Item!)}.Write);",
            Shape.Map when type.Item!.Shape == Shape.Text => $"{Parts}.WriteStringMap(writer, {number}, {value});",
            Shape.Map when type.Item!.Shape == Shape.List => $"{Parts}.WriteMap(writer, {number}, {value}, {Parts}.WriteHeaderValue);",
            Shape.Map => $"{Parts}.WriteMap(writer, {number}, {value}, {Class(type.Item!)}.Write);",
            Shape.Struct when type.IsCounted =>
                $"if ({value} is {{ Count: > 0 }} given{number}) {Parts}.Write(writer, {number}, given{number}, {Class(type)}.Write);",
            Shape.Struct => $"{Parts}.Write(writer, {number}, {value}, {Class(type)}.Write);",
            _ => $"writer.Write{type.Shape}({number}, {value});",
        };
    }

    private static void AddRead(CodeText code, StructModel model)
    {
        code.Open($"public static {model.Name} Read(ref ProtobufReader reader)");
        foreach (FieldModel field in model.Fields) code.Line($"{field.Type.Name} {field.Local} = {field.Type.Default};");
        FieldModel[] maps = [.. model.Fields.Where(static field => field is { Number: > 0, Type.Shape: Shape.Map })];
        foreach (FieldModel map in maps) code.Line($"global::System.Collections.Generic.List<{Pair(map)}>? {Pairs(map)} = null;");
        code.Open("while (reader.ReadTag() is > 0 and var _number)").Open("switch (_number)");
        foreach (FieldModel field in model.Fields.Where(static field => field.Number > 0))
            code.Line($"case {field.Number}:").Line($"    {Read(field)};").Line("    break;");
        if (model.RaftIndex > 0)
        {
            code.Line($"case {model.RaftIndex}:");
            code.Line($"    ({IndexLocals(model)}) = {Parts}.ReadRaftIndex(ref reader);").Line("    break;");
        }

        code.Line("default:").Line("    reader.Skip();").Line("    break;").Close().Close().Line();
        foreach (FieldModel map in maps)
            code.Line($"if ({Pairs(map)} is not null) {map.Local} = SortedMap<{map.Type.Item!.Name}>.Create({Pairs(map)});");
        if (model.HasZero && CodecCode.Unset(model) is { } condition) code.Line($"if ({condition}) return {model.Name}.None;");
        CodecCode.AddCreation(code, model, "return");
        code.Close();
    }

    private static string Read(FieldModel field)
    {
        string local = field.Local;
        TypeModel type = field.Type;
        if (field.IsDuration) return $"{local} = {Parts}.ReadDuration(ref reader)";
        return type.Shape switch
        {
            Shape.List when type.Item!.Shape == Shape.Text => $"{local} = {Parts}.Append({local}, reader.ReadText())",
            Shape.List => $"{local} = {Parts}.Append({local}, {Parts}.Read(ref reader, {Class(type.Item!)}.Read))",
            Shape.Map when type.Item!.Shape == Shape.Text => $"{Parts}.ReadPair(ref reader, ref {Pairs(field)})",
            Shape.Map when type.Item!.Shape == Shape.List => $"{Parts}.ReadPair(ref reader, ref {Pairs(field)}, {Parts}.ReadHeaderValue)",
            Shape.Map => $"{Parts}.ReadPair(ref reader, ref {Pairs(field)}, {Class(type.Item!)}.Read)",
            Shape.Struct => $"{local} = {Parts}.Read(ref reader, {Class(type)}.Read)",
            _ => $"{local} = reader.Read{type.Shape}()",
        };
    }

    private static string IndexLocals(StructModel model) => string.Join(
        ", ", model.Fields.Where(static field => field.IsIndex).OrderBy(static field => field.Key, StringComparer.Ordinal)
            .Select(static field => field.Local));

    /// <summary>
    /// Returns the name of a nested type's protobuf codec class, which is named after the type and in the same namespace.
    /// </summary>
    private static string Class(TypeModel type) => type.PlainName + "Protobuf";

    private static string Pair(FieldModel map) => $"global::System.Collections.Generic.KeyValuePair<string, {map.Type.Item!.Name}>";

    private static string Pairs(FieldModel map) => map.Local + "Pairs";
}

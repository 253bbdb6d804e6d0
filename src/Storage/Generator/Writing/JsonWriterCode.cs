using Consul.Fast.Storage.Generator.Model;

namespace Consul.Fast.Storage.Generator.Writing;

/// <summary>Generates <c>Write</c> methods that encode structs as JSON the way Go does, with fields in declaration order.</summary>
internal static class JsonWriterCode
{
    public static string Generate(HostModel host) =>
        HostCode.Generate(host, ["System.Text.Json", "Consul.Fast.Daemon.Json", "Consul.Fast.Net.GoCompat"], AddWrite, AddDispatch);

    private static void AddDispatch(CodeText code, EquatableList<KindModel> kinds)
    {
        code.Open($"public static void WriteConfigEntry(Utf8JsonWriter writer, {KindModel.Interface} entry)").Open("switch (entry)");
        foreach (KindModel kind in kinds) code.Line($"case {kind.FullName} typed: Write(writer, typed); break;");
        code.Line("default: throw new global::System.ArgumentException(\"The type is not marked [ConfigEntry].\", nameof(entry));");
        code.Close().Close();
    }

    private static void AddWrite(CodeText code, StructModel model)
    {
        string type = model.FullName + (model.IsValueType ? "" : "?");
        code.Line($"public static void Write(Utf8JsonWriter writer, {type} value) => Write(writer, value, default);").Line();
        code.Open($"public static void Write(Utf8JsonWriter writer, {type} value, JsonForm form)");
        if (!model.IsValueType) code.Open("if (value is null)").Line("writer.WriteNullValue();").Line("return;").Close().Line();
        code.Line("writer.WriteStartObject();");
        FieldModel[] fields =
        [
            .. model.Fields.Where(static field => !field.Options.Has(FieldFlags.InputOnly) && !field.Options.Has(FieldFlags.NotInJson)),
        ];
        foreach (FieldModel field in fields)
        {
            string name = $"{model.Name}Names.{field.Identifier}";
            string write = Value(field, name, field.FormatAccess("value"));
            if (field.Options.Has(FieldFlags.LowercaseInNewerJson))
            {
                write = $"if (form != JsonForm.Newer) {{ {write} }} "
                    + $"if (form is JsonForm.Newer or JsonForm.BothSpellings) "
                + $"{{ {Value(field, name + "Lowercase", field.FormatAccess("value"))} }}";
            }

            code.Line(Condition(field, field.FormatAccess("value")) is { } condition ? $"if ({condition}) {{ {write} }}" : write);
        }

        code.Line("writer.WriteEndObject();").Close().Line();
        code.Open($"private static class {model.Name}Names");
        foreach (FieldModel field in fields)
        {
            code.Line($"public static readonly JsonEncodedText {field.Identifier} = GoJsonEncoder.Name(\"{field.Key}\");");
            if (!field.Options.Has(FieldFlags.LowercaseInNewerJson)) continue;
            string lowercase = field.Key.ToLowerInvariant();
            code.Line($"public static readonly JsonEncodedText {field.Identifier}Lowercase = GoJsonEncoder.Name(\"{lowercase}\");");
        }

        code.Close();
    }

    private static string Value(FieldModel field, string name, string value)
    {
        TypeModel type = field.Type;
        if (field.Options.Has(FieldFlags.DurationText))
            return $"writer.WriteString({name}, GoDuration.Format({value}));";
        if (field.Options.Has(FieldFlags.NullAsEmpty)) value = $"JsonParts.OrEmpty({value}, form)";
        return type switch
        {
            { IsNullable: true, IsValueType: true } =>
                $"JsonParts.WriteOptional(writer, {name}, {value}, form, {ItemWriter(type with { IsNullable = false })});",
            { Shape: Shape.Text } => $"writer.WriteString({name}, {value});",
            { Shape: Shape.Flag } => $"writer.WriteBoolean({name}, {value});",
            { Shape: Shape.Byte or Shape.Int32 or Shape.Int64 or Shape.UInt64 } => $"writer.WriteNumber({name}, {value});",
            { Shape: Shape.Float } => $"writer.WritePropertyName({name}); JsonParts.WriteFloat(writer, {value});",
            { Shape: Shape.List } => $"JsonParts.WriteList(writer, {name}, {value}, form, {ItemWriter(type.Item!)});",
            { Shape: Shape.Map } => $"JsonParts.WriteMap(writer, {name}, {value}, form, {ItemWriter(type.Item!)});",
            _ => $"writer.WritePropertyName({name}); {ItemWriter(type)}(writer, {value}, form);",
        };
    }

    /// <summary>Returns the method that writes a value without its property name.</summary>
    private static string ItemWriter(TypeModel type) => type switch
    {
        { Shape: Shape.Struct, IsMarked: true } => "Write",
        { Shape: Shape.Struct } => "JsonParts.Write" + type.SimpleName,
        { Shape: Shape.List, Item: { } item } =>
            $"static (writer, list, form) => JsonParts.WriteItems(writer, list, form, {ItemWriter(item)})",
        _ => "JsonParts.Write" + type.Shape,
    };

    /// <summary>Returns the condition under which the field is written, or null if it is always written.</summary>
    private static string? Condition(FieldModel field, string value)
    {
        bool omitEmpty = field.Options.Has(FieldFlags.OmitEmpty);
        if (!omitEmpty && !field.Options.Has(FieldFlags.OmitEmptyInApi)) return null;
        string? isSet = IsSet(field.Type, value);
        return omitEmpty || isSet is null ? isSet : $"form != JsonForm.Api || {isSet}";
    }

    private static string? IsSet(TypeModel type, string value) => type switch
    {
        { IsCounted: true } => $"{value} is {{ Count: > 0 }}",
        { Shape: Shape.Bytes } => $"{value} is {{ Length: > 0 }}",
        { IsNullable: true } => $"{value} is not null",
        { Shape: Shape.Text } => $"{value}.Length > 0",
        { Shape: Shape.Flag } => value,
        { Shape: not Shape.Struct } => $"{value} != 0",
        { HasZero: true } or { IsValueType: true } => $"{value} != {type.Default}",
        _ => null,
    };
}

namespace Consul.Fast.Storage.Generator.Tests;

/// <summary>Tests the generated JSON code. Compiles against stubs, because the real helpers are not public.</summary>
public sealed class JsonTests
{
    private const string Helpers = """

        namespace Consul.Fast.Daemon.Json
        {
            using System;
            using System.Text.Json;
            internal sealed class JsonWritersAttribute(params Type[] types) : Attribute { public Type[] Types => types; }
            internal sealed class JsonReadersAttribute(params Type[] types) : Attribute { public Type[] Types => types; }
            internal enum JsonForm { Catalog, Api }
            internal delegate void ItemWriter<T>(Utf8JsonWriter writer, T item, JsonForm form);
            internal static class JsonParts
            {
                public static IReadOnlyList<T>? OrEmpty<T>(IReadOnlyList<T>? list, JsonForm form) => list;
                public static void WriteList<T>(Utf8JsonWriter w, JsonEncodedText n, IReadOnlyList<T>? l, JsonForm f, ItemWriter<T> i) { }
                public static void WriteMap<T>(Utf8JsonWriter w, JsonEncodedText n, SortedMap<T>? m, JsonForm f, ItemWriter<T> i) { }
                public static void WriteText(Utf8JsonWriter writer, string text, JsonForm form) { }
            }
            internal sealed class JsonFields
            {
                public void Lenient() { }
                public string String(params string[] names) => "";
                public string Named(string type, params string[] names) => "";
                public long Int(params string[] names) => 0;
                public long DurationNs(params string[] names) => 0;
                public IReadOnlyList<string>? Strings(params string[] names) => null;
                public T? Nested<T>(string type, Func<JsonFields, T> read, params string[] names) where T : class => null;
                public IReadOnlyList<T>? Rows<T>(string type, Func<JsonFields, T> read, params string[] names) => null;
            }
        }
        """;

    private const string Records = """
        namespace Sample
        {
            [ConsulStruct("Thing", Lenient = true)]
            public sealed record Sample
            {
                [Field("ID", GoType = "types.ID", Aliases = ["id_text"])] public string Id { get; init; } = "";
                [Field("Wait", OmitEmpty = true, DurationText = true)] public long WaitNs { get; init; }
                [Field("Delay")] public long DelayNs { get; init; }
                [Field(NullAsEmpty = true)] public IReadOnlyList<string>? Tags { get; init; }
                [Field(OmitEmpty = true)] public Part Part { get; init; } = Part.None;
                [Field(OmitEmptyInApi = true)] public string Mode { get; init; } = "";
                [Field(InputOnly = true)] public string Token { get; init; } = "";
                [Field(NotInJson = true)] public string Inner { get; init; } = "";
            }
            [ConsulStruct("ThingPart")] public sealed record Part(long Size) { public static readonly Part None = new(0); }

        """;

    [Fact]
    public void Fields_are_written_in_declaration_order()
    {
        string code = Host("[JsonWriters(typeof(Sample))] internal static partial class Host;");
        Assert.Contains(
            """
                    writer.WriteStartObject();
                    writer.WriteString(SampleNames.Id, value.Id);
                    if (value.WaitNs != 0) { writer.WriteString(SampleNames.WaitNs, GoDuration.Format(value.WaitNs)); }
                    writer.WriteNumber(SampleNames.DelayNs, value.DelayNs);
                    JsonParts.WriteList(writer, SampleNames.Tags, JsonParts.OrEmpty(value.Tags, form), form, JsonParts.WriteText);
                    if (value.Part != global::Sample.Part.None) { writer.WritePropertyName(SampleNames.Part); Write(writer, value.Part, form); }
                    if (form != JsonForm.Api || value.Mode.Length > 0) { writer.WriteString(SampleNames.Mode, value.Mode); }
                    writer.WriteEndObject();
            """.ReplaceLineEndings("\n"),
            code, StringComparison.Ordinal);
    }

    [Fact]
    public void Inline_fields_are_written_in_their_input_format()
    {
        string code = Host("""
            [ConsulStruct] public sealed record Outer([property: Inline("Delay", "Part", IfSet = true)] Sample Inner);
            [JsonWriters(typeof(Outer))] internal static partial class Host;
            """);
        Assert.Contains(
            "if (value.Inner.DelayNs != 0) { writer.WriteString(OuterNames.InnerDelayNs, GoDuration.Format(value.Inner.DelayNs)); }", code,
            StringComparison.Ordinal);
        Assert.Contains("void Write(Utf8JsonWriter writer, global::Sample.Part? value)", code, StringComparison.Ordinal);
        Assert.DoesNotContain("global::Sample.Sample? value", code, StringComparison.Ordinal);
    }

    [Fact]
    public void Fields_are_read_by_name_and_alias()
    {
        string code = Host("[JsonReaders(typeof(Sample))] internal static partial class Host;");
        Assert.Contains("fields.Lenient();", code, StringComparison.Ordinal);
        Assert.Contains("Id = fields.Named(\"types.ID\", \"ID\", \"id_text\"),", code, StringComparison.Ordinal);
        Assert.Contains("DelayNs = fields.DurationNs(\"Delay\"),", code, StringComparison.Ordinal);
        Assert.Contains("Part = fields.Nested(\"ThingPart\", Part, \"Part\") ?? global::Sample.Part.None,", code, StringComparison.Ordinal);
        Assert.Contains("Token = fields.String(\"Token\"),", code, StringComparison.Ordinal);
        Assert.DoesNotContain("Inner", code, StringComparison.Ordinal);
    }

    [Fact]
    public void Handwritten_reader_can_call_the_generated_reader()
    {
        string code = Host("""
            [JsonReaders(typeof(Sample))]
            internal static partial class Host { public static Part Part(JsonFields fields) => PartFields(fields) with { Size = 1 }; }
            """);
        Assert.Contains("Part PartFields(JsonFields fields)", code, StringComparison.Ordinal);
    }

    private static string Host(string host)
    {
        var generated = Generated.FromFile(
            "using System.Collections.Generic; using Consul.Fast.Storage.Records; using Consul.Fast.Daemon.Json;" + Records + host + "\n}" + Helpers);
        Assert.Empty(generated.Errors);
        return generated[generated.Files.Single(static file => file.StartsWith("Sample.Host.", StringComparison.Ordinal))];
    }
}

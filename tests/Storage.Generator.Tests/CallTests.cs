namespace Consul.Fast.Storage.Generator.Tests;

/// <summary>Tests the generator features that RPC requests and replies need beyond plain records.</summary>
public sealed class CallTests
{
    [Fact]
    public void Inline_fields_are_flattened_into_the_parent_struct()
    {
        var generated = Generated.From("""
            [ConsulStruct]
            public sealed record Sample(
                [property: Inline("ID=PartID"), Inline("Size", "Tags", Always = true)] Part Part, string Name);
            [ConsulStruct]
            public sealed record Part
            {
                [Field("ID")] public string Id { get; init; } = "";
                public long Size { get; init; }
                public IReadOnlyList<string>? Tags { get; init; }
                public string Other { get; init; } = "";
            }
            """);
        Assert.Empty(generated.Errors);
        string code = generated["Sample.SampleCodec.g.cs"];
        Assert.Contains("writer.WriteMapHeader(4);", code, StringComparison.Ordinal);
        Assert.Contains("writer.WriteKey(\"PartID\"u8);\n        writer.WriteString(value.Part.Id);", code, StringComparison.Ordinal);
        Assert.Contains("MsgPackCollections.WriteStrings(writer, (value.Part.Tags ?? []));", code, StringComparison.Ordinal);
        Assert.Contains(
            "return new Sample(new global::Sample.Part() { Id = partId, Size = partSize, Tags = partTags }, name);", code, StringComparison.Ordinal);
    }

    [Fact]
    public void Base_class_fields_are_flattened_into_the_struct()
    {
        var generated = Generated.From("""
            [ConsulStruct]
            public sealed class Sample : Base
            {
                public string Name { get; set; } = "";
                public override string Sent { get; set; } = "";
                public new string Hidden => "";
            }
            public abstract class Base
            {
                [Field("Wait")] public System.TimeSpan WaitTime { get; set; }
                [Field(Internal = true)] public virtual string Sent { get; set; } = "";
                [Field(Internal = true)] public System.Threading.CancellationToken Cancellation { get; set; }
                public string Hidden { get; set; } = "";
            }
            """);
        Assert.Empty(generated.Findings);
        Assert.Empty(generated.Errors);
        string code = generated["Sample.SampleCodec.g.cs"];
        Assert.Contains("new KeyOrder(\"\\u0004Name\\u0004Sent\\u0004Wait\"u8)", code, StringComparison.Ordinal);
        Assert.Contains("writer.WriteInt64(global::Consul.Fast.Net.GoCompat.GoDuration.ToNanoseconds(value.WaitTime));", code, StringComparison.Ordinal);
    }

    [Fact]
    public void Query_metadata_is_flattened_into_the_reply()
    {
        var generated = Generated.From("[ConsulStruct(IsReply = true)] public sealed record Sample(string Entries, string Zone);");
        Assert.Empty(generated.Errors);
        string code = generated["Sample.SampleCodec.g.cs"];
        Assert.Contains("writer.WriteMapHeader(8 + _extra);", code, StringComparison.Ordinal);
        int[] positions =
        [
            .. new[] { "reply.Meta, 0, 2);", "\"Entries\"u8", "reply.Meta, 2, 6);", "\"Zone\"u8" }
                .Select(part => code.IndexOf(part, code.IndexOf("WriteReply", StringComparison.Ordinal), StringComparison.Ordinal)),
        ];
        Assert.All(positions, static index => Assert.True(index > 0));
        Assert.Equal(positions.Order(), positions);
        Assert.Contains("if (!_meta.TryRead(ref reader, _key)) reader.Skip();", code, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("byte", "writer.WriteInt64(value.F);", "reader.ReadByte()")]
    [InlineData("Kind", "writer.WriteInt64((long)value.F);", "(global::Sample.Kind)reader.ReadInt64()")]
    [InlineData("System.TimeSpan", "GoDuration.ToNanoseconds(value.F));", "GoDuration.ToTimeSpan(reader.ReadInt64())")]
    [InlineData("System.ReadOnlyMemory<byte>", "writer.WriteBytes(value.F.Span);", "reader.ReadKey().ToArray()")]
    public void Field_is_written_and_read_by_its_type(string type, string write, string read)
    {
        var generated = Generated.From($"[ConsulStruct] public sealed record Sample({type} F); public enum Kind : long {{ A, B }}");
        Assert.Empty(generated.Errors);
        Assert.Contains(write + "\n", generated["Sample.SampleCodec.g.cs"], StringComparison.Ordinal);
        Assert.Contains(read + ";\n", generated["Sample.SampleCodec.g.cs"], StringComparison.Ordinal);
    }

    [Fact]
    public void Unknown_inline_field_name_is_reported()
    {
        var generated = Generated.From("""
            [ConsulStruct] public sealed record Sample([property: Inline("ID", "Nmae")] Part Part);
            [ConsulStruct] public sealed record Part { [Field("ID")] public string Id { get; init; } = ""; }
            """);
        Assert.Equal(["CONSUL008 3: Sample.Part has no field Nmae that could stand among those of Sample"], generated.Findings);
    }
}

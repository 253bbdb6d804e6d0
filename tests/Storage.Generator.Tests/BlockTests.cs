namespace Consul.Fast.Storage.Generator.Tests;

/// <summary>
/// Tests the code generated for config file readers and the config dump. Compiles against stubs, because the real helpers are not public.
/// </summary>
public sealed class BlockTests
{
    private const string Records = """
        using System.Collections.Generic;
        using Consul.Fast.Storage.Records;
        using Consul.Fast.Daemon.Config.Definitions;
        using Consul.Fast.Daemon.Http.Endpoints;
        namespace Sample
        {
            [ConsulStruct]
            public sealed record Sample
            {
                [Field("SampleID", FileKey = "id")] public string Id { get; init; } = "";
                [Field("GRPCUseTLS", NameInFiles = true)] public bool GrpcUseTls { get; init; }
                [Field("H2PING")] public string H2Ping { get; init; } = "";
                [Field("Wait")] public long WaitNs { get; init; }
                public IReadOnlyList<string>? Tags { get; init; }
                public IReadOnlyList<Part>? Parts { get; init; }
                public Part MainPart { get; init; } = Part.None;
                [Field(NotInFiles = true)] public string Found { get; init; } = "";
                [Field(InputOnly = true)] public string Token { get; init; } = "";
            }
            [ConsulStruct] public sealed record Part(long Size, [property: Field(NotInFiles = true)] bool Guessed)
            {
                public static readonly Part None = new(0, false);
            }

        """;

    private const string Helpers = """

        namespace Consul.Fast.Daemon.Config.Definitions
        {
            using System;
            internal sealed class BlockReadersAttribute(params Type[] types) : Attribute { public Type[] Types => types; }
            internal abstract class BlockFields
            {
                public abstract string Text(string key, string? alias = null);
                public abstract bool Flag(string key, string? alias = null);
                public abstract long Int(string key, string? alias = null);
                public abstract long DurationNs(string key, string? alias = null);
                public abstract IReadOnlyList<string>? Strings(string key, string? alias = null);
                public abstract T? Block<T>(string key, Func<BlockFields, T> read) where T : class;
                public abstract IReadOnlyList<T>? Blocks<T>(string key, Func<BlockFields, T> read);
            }
        }
        namespace Consul.Fast.Daemon.Http.Endpoints
        {
            using System;
            internal sealed class DebugGroupsAttribute(params Type[] types) : Attribute { public Type[] Types => types; }
        }
        namespace Sample
        {
            using System;
            internal sealed record DebugGroup(IReadOnlyList<(string Name, object? Value)> Settings)
            {
                public static object List(IEnumerable<string>? items) => items ?? [];
                public static object List<T>(IEnumerable<T>? items, Func<T, DebugGroup> show) => items ?? [];
            }
        }
        """;

    [Fact]
    public void Blocks_are_read_by_names_in_snake_case() => Assert.Contains(
        """
            public static global::Sample.Sample Sample(BlockFields fields) => new()
            {
                Id = fields.Text("id"),
                GrpcUseTls = fields.Flag("grpc_use_tls", "GRPCUseTLS"),
                H2Ping = fields.Text("h2ping"),
                WaitNs = fields.DurationNs("wait"),
                Tags = fields.Strings("tags"),
                Parts = fields.Blocks("parts", Part),
                MainPart = fields.Block("main_part", Part) ?? global::Sample.Part.None,
                Token = fields.Text("token"),
            };
        """.ReplaceLineEndings("\n"),
        Host("[BlockReaders(typeof(Sample))] internal static partial class Host;"), StringComparison.Ordinal);

    [Fact]
    public void Handwritten_reader_can_call_the_generated_reader()
    {
        string code = Host("""
            [BlockReaders(typeof(Sample))]
            internal static partial class Host { public static Part Part(BlockFields fields) => PartFields(fields) with { Guessed = true }; }
            """);
        Assert.Contains("Part PartFields(BlockFields fields) => new(fields.Int(\"size\"), default)", code, StringComparison.Ordinal);
    }

    [Fact]
    public void Dump_includes_all_members_except_input_only_fields() => Assert.Contains(
        """
            public static DebugGroup Sample(global::Sample.Sample value) => new(
            [
                ("SampleID", value.Id),
                ("GRPCUseTLS", value.GrpcUseTls),
                ("H2PING", value.H2Ping),
                ("Wait", GoDuration.ToTimeSpan(value.WaitNs)),
                ("Tags", DebugGroup.List(value.Tags)),
                ("Parts", DebugGroup.List(value.Parts, Part)),
                ("MainPart", Part(value.MainPart)),
                ("Found", value.Found),
            ]);
        """.ReplaceLineEndings("\n"),
        Host("[DebugGroups(typeof(Sample))] internal static partial class Host;"), StringComparison.Ordinal);

    private static string Host(string host)
    {
        var generated = Generated.FromFile(Records + host + "\n}" + Helpers);
        Assert.Empty(generated.Errors);
        return generated[generated.Files.Single(static file => file.StartsWith("Sample.Host.", StringComparison.Ordinal))];
    }
}

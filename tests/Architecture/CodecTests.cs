using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Consul.Fast.Architecture.Tests;

/// <summary>
/// Structures are declared once, with attributes, and the generator emits their msgpack and JSON codecs
/// (<c>docs/internals/adding-an-endpoint.md</c>). Hand-written codecs are listed here with the reason, and the lists may only shrink.
/// </summary>
public sealed class CodecTests
{
    /// <summary>Up to this many hand-written fields do not justify a declared structure.</summary>
    private const int FieldsMax = 3;

    private static readonly string[] s_projects = ["Storage", "Daemon"];

    private static readonly HashSet<string> s_mapCalls = ["WriteMapHeader", "ReadMapHeader", "EnterMap"];

    private static readonly HashSet<string> s_fieldCalls =
    [
        "WriteString", "WriteNumber", "WriteBoolean", "WriteNull", "WriteBase64String", "WritePropertyName", "WriteStartObject",
        "WriteStartArray",
    ];

    private static readonly Dictionary<string, string> s_msgPack = new()
    {
        ["src/Storage/Records/Encoding/MsgPackCollections.cs"] = "what generated codecs call",
        ["src/Storage/Records/Encoding/FreeMapCodec.cs"] = "maps without fields",
        ["src/Storage/Records/Kv/DirEntryCodec.cs"] = "reads keys in place",
        ["src/Storage/Commands/KvsCommand.cs"] = "reads keys in place",
        ["src/Storage/ConfigEntries/ConfigEntryRequestCodec.cs"] = "finds the kind of an entry among its fields",
        ["src/Storage/State/Commands/ChunkCodec.cs"] = "an envelope around parts of commands",
        ["src/Storage/State/Snapshot/NewerRecords.cs"] = "keeps records that nobody here knows",
        ["src/Storage/State/Downgrade/UnknownFields.cs"] = "finds the fields that no declaration has",
        ["src/Storage/Inspection/RawRecordJson.cs"] = "prints records of any kind, including unknown ones",
        ["src/Storage/Inspection/RecordFields.cs"] = "shows records of any kind",
        ["src/Daemon/Rpc/Mesh/ConfigEntryForms.cs"] = "finds the kind of entries before them",
        ["src/Daemon/Rpc/Kv/KeyRequestReader.cs"] = "reads keys in place, into objects that served before",
        ["src/Daemon/Rpc/Encoding/ReplyForm.cs"] = "the forms that all replies have",
        ["src/Daemon/Rpc/Catalog/ServiceTagsCodec.cs"] = "a map that is a list here",
        ["src/Daemon/Cache/DecodedSize.cs"] = "estimates the memory of replies of any kind",
        ["src/Daemon/Cli/Snapshot/SnapshotStatistics.cs"] = "counts records that it does not read",
    };

    private static readonly Dictionary<string, string> s_json = new()
    {
        ["src/Daemon/Json/RecordJson.cs"] = "an entry of the key-value store, whose key is bytes",
        ["src/Daemon/Json/KvChangeJson.cs"] = "changes to keys, which are bytes in records and text in JSON",
        ["src/Daemon/Agent/Persistence/PersistedJson.cs"] = "files of the agent",
        ["src/Daemon/Rpc/AuditEvent.cs"] = "lines of the audit log",
        ["src/Daemon/AutoJoin/Providers/AwsProvider.cs"] = "requests to the ECS API",
        ["src/Daemon/AutoJoin/Providers/GceProvider.cs"] = "the claims of a JWT for Google",
        ["src/Daemon/Checks/DockerCheck.cs"] = "a request of Docker's",
        ["src/Daemon/Cli/Acl/ExplanationReport.cs"] = "a report for people",
        ["src/Daemon/Cli/Debug/DebugCommand.cs"] = "a file for people",
        ["src/Daemon/Cli/Init/ClusterDescription.cs"] = "a file whose root also holds the fields of the primary datacenter",
        ["src/Daemon/Cli/Snapshot/SnapshotReport.cs"] = "a report for people",
        ["src/Daemon/Http/Endpoints/Agent/AgentHealthEndpoint.cs"] = "a check with the definition that it does not have",
        ["src/Daemon/Http/Endpoints/Agent/AgentNodeEndpoint.cs"] = "what the agent and its pool say of themselves",
        ["src/Daemon/Http/Endpoints/Operator/AutopilotJson.cs"] = "words for what the wire has as numbers, and one object for each server",
        ["src/Daemon/Http/Endpoints/Agent/EventEndpoint.cs"] = "a message of the gossip pool",
        ["src/Daemon/Http/Endpoints/Agent/HostDisk.cs"] = "figures of the kernel",
        ["src/Daemon/Http/Endpoints/Agent/HostMemory.cs"] = "figures of the kernel",
        ["src/Daemon/Http/Endpoints/Agent/HostPlatform.cs"] = "figures of the kernel",
        ["src/Daemon/Http/Endpoints/Agent/HostProcessors.cs"] = "figures of the kernel",
        ["src/Daemon/Http/Endpoints/Queries/PreparedQueryEndpoint.cs"] = "a reply and the metadata of the read in one object",
        ["src/Daemon/Http/Endpoints/QueryMetaJson.cs"] = "the metadata of a read, in the body",
        ["src/Daemon/Telemetry/Logging/LogFormat.cs"] = "lines of the log",
        ["src/Daemon/Telemetry/Metrics/MetricsSnapshot.cs"] = "figures of the process",
    };

    [Fact]
    public void Msgpack_codecs_are_generated() => Offences.OnlyKnown(
        from file in Sources()
        where Calls(file).Any(static call => s_mapCalls.Contains(GetName(call)))
        select (file.Path, $"{file.Path}: has a msgpack codec written by hand; declare a record with [ConsulStruct] instead"),
        s_msgPack.Keys.ToHashSet());

    [Fact]
    public void Json_writers_are_generated() => Offences.OnlyKnown(
        from file in Sources()
        let fields = FieldsIn(file)
        where fields > FieldsMax
        select (file.Path, $"{file.Path}: writes {fields} fields of JSON by hand; name the record in [JsonWriters] instead"),
        s_json.Keys.ToHashSet());

    [Fact]
    public void Fields_written_by_hand_are_found()
    {
        SourceFile file = SourceFile.Create("src/Daemon/X.cs", """
            class C { void M() { w.WriteString("A", a); w.WriteNumber("B"u8, b); w.WriteString(name, c); w.WriteStartObject(); w.WriteMapHeader(2); } }
            """);
        Assert.Equal(2, FieldsIn(file));
        Assert.Contains(Calls(file), static call => s_mapCalls.Contains(GetName(call)));
    }

    private static IEnumerable<SourceFile> Sources() => Repository.Sources.Where(static file =>
        s_projects.Contains(file.Project) && !file.Path.StartsWith("src/Storage/Generator/", StringComparison.Ordinal));

    /// <summary>Counts the calls that write a field with a literal name.</summary>
    private static int FieldsIn(SourceFile file) => Calls(file).Count(static call => s_fieldCalls.Contains(GetName(call))
        && call.ArgumentList.Arguments is [{ Expression: LiteralExpressionSyntax name }, ..]
        && name.Kind() is SyntaxKind.StringLiteralExpression or SyntaxKind.Utf8StringLiteralExpression);

    private static IEnumerable<InvocationExpressionSyntax> Calls(SourceFile file) =>
        file.Tree.DescendantNodes().OfType<InvocationExpressionSyntax>();

    private static string GetName(InvocationExpressionSyntax call) =>
        call.Expression is MemberAccessExpressionSyntax member ? member.Name.Identifier.Text : "";
}

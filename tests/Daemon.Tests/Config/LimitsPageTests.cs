using System.Globalization;
using System.Reflection;
using System.Text.RegularExpressions;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Filter;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Tests.Config;

/// <summary>Checks that the values in <c>docs/reference/limits.md</c> match the code.</summary>
public sealed partial class LimitsPageTests
{
    private static readonly string[][] s_rows =
    [
        .. File.ReadLines(Path.Combine(Checkout.Root(), "docs", "reference", "limits.md")).Where(static line => line.StartsWith('|'))
            .Select(static line => line.Split('|', StringSplitOptions.TrimEntries)[1..^1]),
    ];

    private static readonly Type[] s_types =
    [
        .. new[] { typeof(FilterExpression), typeof(ClusterState), typeof(RpcServer), typeof(IConsensus), typeof(Member) }
            .SelectMany(static type => type.Assembly.GetTypes()),
    ];

    [Theory]
    [InlineData("concurrent streams per HTTP/2", "HttpServer.StreamsMax")]
    [InlineData("request line", "HttpServer.DefaultHeaderBytes")]
    [InlineData("headers per request", "HttpServer.MaxHeaderCount")]
    [InlineData("query parameters", "QueryParameters.MaxCount")]
    [InlineData("request body", "BodyLimit.Definition")]
    [InlineData("JSON objects and arrays", "JsonBodyLimits.MaxContainers")]
    [InlineData("JSON values in a body", "JsonBodyLimits.MaxValues")]
    [InlineData("JSON values in a body nested", "JsonBodyLimits.MaxValuesIfDeep")]
    [InlineData("fields of one JSON object", "JsonFields.MaxFields")]
    [InlineData("JSON nesting", "JsonScanner.MaxDepth")]
    [InlineData("xDS request", "AdsStream.RequestBytesMax")]
    [InlineData("time for an xDS client", "AdsStream.WriteTimeout")]
    [InlineData("names in a delta subscription", "DeltaSubscription.NamesMax")]
    [InlineData("warnings per xDS stream", "AdsStream.WarningsMax")]
    [InlineData("streams per connection to a gRPC port", "GrpcPorts.StreamsMax")]
    [InlineData("connections to the gRPC ports", "GrpcPorts.ConnectionLimitMin")]
    [InlineData("filter length", "FilterExpression.MaxLength")]
    [InlineData("filter terms", "FilterExpression.MaxTerms")]
    [InlineData("filter nesting", "FilterParser.MaxDepth")]
    [InlineData("regular expression size", "GoRegex.MaxSize")]
    [InlineData("size of all regular expressions", "GoRegex.MaxSize")]
    [InlineData("regular expression nesting", "GoRegex.MaxDepth")]
    [InlineData("repeat count", "GoRegexParser.MaxRepeat")]
    [InlineData("filter evaluation,", "FilterBudget.TimeLimit")]
    [InlineData("wait of an expensive filter", "FilterRunner.MaxQueueTime")]
    [InlineData("length of a new key", "KvLimits.MaxKeyLength")]
    [InlineData("transaction operations", "TxnInput.MaxOperations")]
    [InlineData("longest session TTL", "SessionService.TtlMax")]
    [InlineData("lock delay", "SessionWriter.MaxLockDelay")]
    [InlineData("metadata pairs", "ServiceMeta.MaxPairs")]
    [InlineData("metadata key", "ServiceMeta.MaxKeyLength")]
    [InlineData("metadata value", "ServiceMeta.MaxValueLength")]
    [InlineData("service weight", "ServiceWriter.MaxWeight")]
    [InlineData("script checks", "ScriptLauncher.RunningMax")]
    [InlineData("redirects", "Redirect.Max")]
    [InlineData("response headers of an HTTP check", "ProbeResponse.HeadBytesMax")]
    [InlineData("response of a gRPC check", "GrpcCheck.MessageBytesMax")]
    [InlineData("encoded user event", "SerfOptions.UserEventBytesMax")]
    [InlineData("prepared query template", "TemplateLimits.MaxLength")]
    [InlineData("characters that one expansion", "TemplateLimits.MaxInsertedLength")]
    [InlineData("steps to match", "TemplateLimits.MaxMatchSteps")]
    [InlineData("nesting in one template", "HilParser.MaxDepth")]
    [InlineData("operators in one template", "HilParser.MaxOperations")]
    [InlineData("characters that variables add", "BindingName.MaxGrowth")]
    [InlineData("address template result", "AddressTemplate.MaxLength")]
    [InlineData("address template commands", "TemplateEvaluator.MaxSteps")]
    [InlineData("address template nesting", "TemplateParser.MaxDepth")]
    [InlineData("policy name", "AclNames.PolicyNameMax")]
    [InlineData("role, service identity", "AclNames.RoleNameMax")]
    [InlineData("`MaxTokenTTL`", "AuthMethodService.TtlMax")]
    [InlineData("response of an identity provider", "IdentityProviderClient.BodyBytesMax")]
    [InlineData("request to an identity provider", "IdentityProviderClient.TimeMax")]
    [InlineData("authorizations per request", "AclRulesEndpoint.QuestionsMax")]
    [InlineData("node name in an", "IntroTokens.NameMax")]
    [InlineData("service subset name", "ServiceResolverRules.SubsetLengthMax")]
    [InlineData("leaf certificate TTL", "ProviderSettings.s_leafMax")]
    [InlineData("concurrent signing requests", "VaultSigningGate.ConcurrencyMax")]
    [InlineData("signing requests that wait", "VaultSigningGate.WaitingMax")]
    [InlineData("request to Vault", "VaultRequest.DefaultTimeout")]
    [InlineData("response from Vault", "VaultClient.ResponseBytesMax")]
    [InlineData("config entry nesting", "ConfigEntryInput.MaxDepth")]
    [InlineData("HCL nesting", "HclReader.MaxDepth")]
    [InlineData("JSON nesting in configuration", "JsonText.MaxDepth")]
    [InlineData("address records", "ServiceRecords.AddressesMax")]
    [InlineData("SRV records", "ServiceRecords.ServicesMax")]
    [InlineData("UDP queries waiting", "PendingQueries.WaitingMax")]
    [InlineData("concurrent queries per TCP", "StreamConnection.WaitingMax")]
    [InlineData("idle TCP connection", "StreamConnection.IdleLimit")]
    [InlineData("TLS handshakes that wait", "HandshakeQueue.PortWaitingMax")]
    [InlineData("handshakes with priority", "ProtocolSwitch.PriorityPerSourceMax")]
    [InlineData("streams per RPC connection", "YamuxSettings.MaxStreams")]
    [InlineData("RPCs in flight", "RpcServerSettings.MaxInFlight")]
    [InlineData("RPC header", "RpcHeaders.BytesMax")]
    [InlineData("RPC request", "RpcServerSettings.MaxRequestBytes")]
    [InlineData("msgpack nesting", "MsgPackReader.MaxDepth")]
    [InlineData("RPC replies", "ReplyBudget.UnreadBytesMax")]
    [InlineData("gRPC request", "GrpcRouter.RequestBytesMax")]
    [InlineData("Raft entry", "Chunking.EntryMax")]
    [InlineData("Raft command", "Chunking.CommandMax")]
    [InlineData("entries per AppendEntries", "RaftWire.EntriesMax")]
    [InlineData("`?cached` results", "CacheLimits.UnwatchedMax")]
    [InlineData("health views", "ServiceViews.DefaultCapacity")]
    [InlineData("gossip state exchange", "WireLimits.StreamBytesMax")]
    [InlineData("gossip tags", "Alive.MetaMax")]
    [InlineData("concurrent host name lookups", "NameResolver.WaitingMax")]
    [InlineData("`operator top`", "AgentTopEndpoint.SecondsMax")]
    [InlineData("profile duration", "ProfileEndpoint.SecondsMax")]
    [InlineData("keyring relay factor", "OperatorKeyringEndpoint.RelayFactorMax")]
    [InlineData("keys per page", "InternalUiEndpoint.MostKeys")]
    public void Documented_value_matches_the_constant(string row, string member)
    {
        Match value = Quantity().Match(s_rows.First(cells => cells[0].StartsWith(row, StringComparison.Ordinal))[1]);
        long unit = value.Groups[2].Value switch { "KiB" => 1024, "MiB" => 1024 * 1024, "h" => 3600, "days" => 86_400, _ => 1 };

        Assert.Equal(Read(member), unit * long.Parse(value.Groups[1].Value, NumberStyles.AllowThousands, CultureInfo.InvariantCulture));
    }

    [Fact]
    public void Settings_exist()
    {
        string reference = File.ReadAllText(Path.Combine(Checkout.Root(), "docs", "reference", "configuration.md"));
        string[] settings =
            [.. s_rows.Where(static cells => cells.Length == 4).SelectMany(static cells => Code().Matches(cells[2])).Select(static m => m.Value)];

        Assert.NotEmpty(settings);
        Assert.All(settings, setting => Assert.Contains($"| {setting} |", reference, StringComparison.Ordinal));
    }

    /// <summary>Reads a static field, or the default of a property.</summary>
    private static long Read(string member)
    {
        const BindingFlags Static = BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;
        string[] names = member.Split('.');
        Type type = s_types.Single(each => each.Name == names[0] && each.GetMember(names[1], Static | BindingFlags.Instance).Length > 0);
        object? value = type.GetField(names[1], Static)?.GetValue(null) ?? type.GetProperty(names[1])!.GetValue(Activator.CreateInstance(type));
        return value switch
        {
            TimeSpan time => (long)time.TotalSeconds,
            BodyLimit limit => limit.Bytes,
            _ => Convert.ToInt64(value, CultureInfo.InvariantCulture),
        };
    }

    [GeneratedRegex(@"^([\d,]*\d) ?(\w*)")]
    private static partial Regex Quantity();

    [GeneratedRegex("`[^`]+`")]
    private static partial Regex Code();
}

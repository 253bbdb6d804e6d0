namespace Consul.Fast.Daemon.Text;

/// <summary>
/// The Consul version that the agent behaves as where two versions conflict, selected by <c>api_version</c>. Each conflicting behavior is
/// one property here and one row in <c>docs/reference/differences.md</c> or <c>compatibility.md</c>. Additions that conflict with nothing
/// are always on. Servers may differ in this setting, so the state machine never reads it.
/// </summary>
internal sealed class ApiVersion
{
    private readonly bool _is121;

    private ApiVersion(string name, string release, string buildDate, bool is121)
    {
        Name = name;
        Release = release;
        BuildDate = buildDate;
        _is121 = is121;
    }

    /// <summary>The default.</summary>
    public static ApiVersion V110 { get; } = new("1.10", "1.10.12", "2022-07-13T00:00:00Z", is121: false);

    public static ApiVersion V121 { get; } = new("1.21", "1.21.4", "2025-08-13T00:00:00Z", is121: true);

    /// <summary>The value of <c>api_version</c>.</summary>
    public string Name { get; }

    /// <summary>The Consul version that the agent reports. Peers and tools enable features based on it.</summary>
    public string Release { get; }

    /// <summary>The reported build date: the day on which Consul published <see cref="Release"/>.</summary>
    public string BuildDate { get; }

    /// <summary>Whether <c>connect.enabled</c> is true by default.</summary>
    public bool EnablesConnectByDefault => _is121;

    /// <summary>Whether <c>peering.enabled</c> is true by default.</summary>
    public bool EnablesPeeringByDefault => _is121;

    /// <summary>Whether <c>/v1/peerings</c> returns an empty list instead of an error if peering is disabled.</summary>
    public bool ListsNoPeeringsIfDisabled => !_is121;

    /// <summary>Whether an invalid <c>exported-services</c> entry gets a 500 response, and not the 400 of other newer kinds.</summary>
    public bool ReportsInvalidExportsAs500 => _is121;

    /// <summary>Whether intention matches include cluster peers' sources, which an older client would take for local services.</summary>
    public bool MatchesPeerIntentions => _is121;

    /// <summary>The default of <c>ports.grpc_tls</c> on servers; -1 for none.</summary>
    public int DefaultGrpcTlsPort => _is121 ? 8503 : -1;

    /// <summary>Whether <c>ports.grpc</c> may use TLS, and tools that read the version look for no other gRPC port.</summary>
    public bool HasOneGrpcPort => !_is121;

    /// <summary>Whether <c>start_join</c> and <c>start_join_wan</c> are other names of the <c>retry_join</c> keys.</summary>
    public bool RetriesStartJoin => _is121;

    /// <summary>Whether a configuration file that is named directly and has an unknown extension is an error, and not skipped.</summary>
    public bool RejectsUnknownConfigFormat => _is121;

    /// <summary>Whether the discovery chains that a server compiles include the partition in their IDs.</summary>
    public bool HasPartitionsInChains => _is121;

    /// <summary>Whether a splitter's empty header blocks are stored even if that raises the state level.</summary>
    public bool StoresEmptySplitHeaders => _is121;

    /// <summary>Whether a new CA configuration contains the default of <c>RootCertTTL</c>.</summary>
    public bool StoresDefaultRootTtl => _is121;

    /// <summary>Whether <c>default_intention_policy = "allow"</c> overrides an ACL default policy that denies.</summary>
    public bool LetsIntentionPolicyAllow => _is121;

    /// <summary>Whether the reason for authorizing a connection by default names ACLs even if they are disabled.</summary>
    public bool AttributesDefaultToAcls => _is121;

    /// <summary>The default of <c>limits.rpc_client_timeout</c>; zero for none.</summary>
    public TimeSpan DefaultRpcClientTimeout => _is121 ? TimeSpan.FromSeconds(60) : TimeSpan.Zero;

    /// <summary>The default of <c>server_rejoin_age_max</c>; zero for none.</summary>
    public TimeSpan DefaultRejoinAgeMax => _is121 ? TimeSpan.FromDays(7) : TimeSpan.Zero;

    /// <summary>Whether the text of a 400 response starts with <c>Bad request: </c>.</summary>
    public bool PrefixesBadRequests => !_is121;

    /// <summary>Whether a change that names a local service or check that does not exist gets a 404 response.</summary>
    public bool ReportsUnknownLocalIds => _is121;

    /// <summary>Whether nodes have the metadata key <c>consul-version</c>.</summary>
    public bool AddsVersionToNodeMeta => _is121;

    /// <summary>Whether gauge names contain the host name even if no sink is configured.</summary>
    public bool AlwaysAddsHostnameToGauges => _is121;

    /// <summary>Whether a service's <c>ContentHash</c> covers the field <c>PeerName</c>.</summary>
    public bool HashesPeerName => _is121;

    /// <summary>Whether a prepared query's failover <c>Targets</c> are stored as given, and not appended to its datacenters.</summary>
    public bool KeepsFailoverTargets => _is121;

    /// <summary>Whether an ACL denial names the missing permission in the response body instead of a header.</summary>
    public bool ExplainsDenialsInBody => _is121;

    /// <summary>Whether the error for an unknown token says so if ACLs have not been bootstrapped.</summary>
    public bool ReportsMissingAclBootstrap => _is121;

    /// <summary>Whether the response to reading or deleting a missing ACL object says that the object is missing.</summary>
    public bool ReportsMissingAclObjects => _is121;

    /// <summary>Whether the token list rejects <c>servicename</c> together with another filter.</summary>
    public bool AllowsOneTokenFilter => _is121;

    /// <summary>Whether the leader creates <c>builtin/global-read-only</c> before a token or role links to it.</summary>
    public bool CreatesReadOnlyPolicy => _is121;

    /// <summary>Whether JSON responses have the variable of a templated policy or binding rule as <c>name</c>.</summary>
    public bool LowercasesTemplateVariables => _is121;

    /// <summary>The description that the leader gives to the token from <c>acl.tokens.initial_management</c>.</summary>
    public string InitialTokenDescription => _is121 ? "Initial Management Token" : "Master Token";

    /// <summary>Whether renewing a session whose ID is not a UUID gets a 404 response.</summary>
    public bool RenewsMalformedSessionAsMissing => _is121;

    /// <summary>Whether a gateway's services have <c>AutoHostRewrite</c>, and are an empty list instead of null if it has none.</summary>
    public bool HasNewerGatewayServices => _is121;

    /// <summary>Whether a check that is registered with its service reports its <c>Interval</c> and <c>Timeout</c>.</summary>
    public bool ReportsServiceCheckIntervals => _is121;

    /// <summary>Whether a write that repeats a node without its <c>Locality</c> leaves the node unchanged.</summary>
    public bool KeepsOmittedLocality => _is121;

    /// <summary>Whether a server reports <c>ServiceKind</c> for all of a gateway's services, and not only for destinations.</summary>
    public bool MarksGatewayServices => _is121;

    /// <summary>Returns the version with the given <see cref="Name"/>, or null if there is none.</summary>
    public static ApiVersion? Find(string name) => name == V110.Name ? V110 : name == V121.Name ? V121 : null;

    /// <summary>Returns the error message for a value that <see cref="Find"/> does not know.</summary>
    public static string DescribeInvalid(string setting, string name) =>
        $"{setting} must be \"{V110.Name}\" or \"{V121.Name}\", not \"{name}\"";

    public override string ToString() => Name;
}

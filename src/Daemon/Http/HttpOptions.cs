using System.Net;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http;

/// <summary>HTTP interface settings. Immutable except for the reloadable settings.</summary>
internal sealed record HttpOptions
{
    /// <summary>The listen addresses; empty disables the interface.</summary>
    public IReadOnlyList<HttpListenAddress> Listeners { get; init; } = [];

    /// <summary>
    /// Maximum size of the request headers in bytes; 0 means 1 MiB. Headers larger than this plus 4096 are rejected with 431.
    /// </summary>
    public int MaxHeaderBytes { get; init; }

    /// <summary>Maximum connections per source address; 0 means no limit.</summary>
    public int MaxConnectionsPerClient { get; init; } = 200;

    /// <summary>The TLS handshake timeout for HTTPS; zero means no limit.</summary>
    public TimeSpan HandshakeTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Headers added to every response from a registered handler.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> ResponseHeaders { get; init; } = [];

    /// <summary>Path prefixes that are rejected with 403.</summary>
    public IReadOnlyList<string> BlockEndpoints { get; init; } = [];

    /// <summary>Networks that may use methods other than GET, HEAD and OPTIONS; empty for all.</summary>
    public IReadOnlyList<IPNetwork> AllowWriteFrom { get; init; } = [];

    /// <summary>Whether paths with non-printable characters are accepted.</summary>
    public bool DisableUnprintableFilter { get; init; }

    /// <summary>Whether <c>?cached</c> is honored.</summary>
    public bool UseCache { get; init; } = true;

    /// <summary>
    /// Catalog and health reads without an explicit consistency mode become stale reads with this maximum staleness; zero disables this.
    /// </summary>
    public TimeSpan DiscoveryMaxStale { get; init; }

    /// <summary>Development mode: JSON is always indented.</summary>
    public bool PrettyAlways { get; init; }

    /// <summary>Whether responses include the <c>X-Consul-Translate-Addresses</c> header.</summary>
    public bool TranslateWanAddresses { get; init; }

    /// <summary>Value of <c>X-Consul-Default-Acl-Policy</c>.</summary>
    public string DefaultAclPolicy { get; init; } = "allow";

    /// <summary>Returns the token for requests that carry none; empty for anonymous.</summary>
    public Func<string> UserToken { get; init; } = static () => "";

    /// <summary>The local datacenter.</summary>
    public string Datacenter { get; init; } = "dc1";

    /// <summary>The agent's node name.</summary>
    public string NodeName { get; init; } = "";

    /// <summary>Maximum value size of a KV PUT, in bytes.</summary>
    public long KvMaxValueSize { get; init; } = 512 * 1024;

    /// <summary>Maximum transaction body size in bytes; a larger <see cref="KvMaxValueSize"/> takes precedence.</summary>
    public long TxnMaxRequestLength { get; init; } = 512 * 1024;

    /// <summary>The redirect target for <c>/</c> if the web UI is served; otherwise null.</summary>
    public string? UiPath { get; init; }

    /// <summary>The dashboard URL templates that the web UI links to, by resource type.</summary>
    public SortedMap<string> UiDashboards { get; init; } = SortedMap<string>.Empty;

    public UiMetricsConfig UiMetrics { get; init; } = UiMetricsConfig.None;
}

/// <summary>A listen address: an IP endpoint or a Unix socket path.</summary>
internal sealed record HttpListenAddress
{
    /// <summary>Set for TCP. Port 0 selects any free port.</summary>
    public IPEndPoint? EndPoint { get; init; }

    /// <summary>Whether the listener serves HTTPS; TCP only.</summary>
    public bool IsEncrypted { get; init; }

    /// <summary>Set for a Unix socket. An existing file at this path is removed first.</summary>
    public string? UnixPath { get; init; }

    /// <summary>The permissions of the socket file; null to leave them unchanged.</summary>
    public UnixFileMode? Mode { get; init; }

    /// <summary>The owner's name or UID; empty to leave it unchanged.</summary>
    public string User { get; init; } = "";

    /// <summary>The group's name or GID; empty to leave it unchanged.</summary>
    public string Group { get; init; } = "";
}

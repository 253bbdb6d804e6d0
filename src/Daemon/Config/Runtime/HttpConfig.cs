using System.Net;
using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>HTTP API settings.</summary>
internal sealed record HttpConfig
{
    /// <summary>Networks allowed to write; empty for all.</summary>
    public IReadOnlyList<IPNetwork> AllowWriteFrom { get; init; } = [];

    /// <summary>Path prefixes that are rejected with 403.</summary>
    public IReadOnlyList<string> BlockEndpoints { get; init; } = [];

    /// <summary>Maximum size of the request headers in bytes; 0 if unset, which selects the default.</summary>
    public int MaxHeaderBytes { get; init; }

    /// <summary>How long a client may take to send the head of a request.</summary>
    public TimeSpan ReadHeaderTimeout { get; init; } = KeyDefaults.Duration("http_config.read_header_timeout");

    /// <summary>
    /// How long a connection may wait for its next request; null for no limit. Unlike in current Consul, that is the default, because an
    /// upgrade must not close the connections that earlier releases left open.
    /// </summary>
    public TimeSpan? IdleTimeout { get; init; }

    /// <summary>Headers added to every response, sorted by name.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> ResponseHeaders { get; init; } = [];

    /// <summary>Whether <c>?cached</c> is honored.</summary>
    public bool UseCache { get; init; } = KeyDefaults.Flag("http_config.use_cache");

    /// <summary>Maximum staleness of discovery reads; zero disables stale reads by default.</summary>
    public TimeSpan DiscoveryMaxStale { get; init; }

    /// <summary>Whether the operator has set <c>rpc_hold_timeout</c>, so that default reads do not wait as long as writes.</summary>
    public bool HoldTimeoutIsConfigured { get; init; }

    /// <summary>Whether non-printable characters are accepted in URLs.</summary>
    public bool DisableUnprintableCharFilter { get; init; }

    public UnixSocketConfig UnixSockets { get; init; } = new();
}

/// <summary>The owner and mode of Unix sockets. Empty values keep the process defaults.</summary>
internal sealed record UnixSocketConfig
{
    public string User { get; init; } = "";

    public string Group { get; init; } = "";

    /// <summary>Null when not configured.</summary>
    public UnixFileMode? Mode { get; init; }
}

/// <summary>Web UI settings.</summary>
internal sealed record UiConfig
{
    public bool Enabled { get; init; }

    /// <summary>A directory served instead of the built-in files; empty for none.</summary>
    public string Dir { get; init; } = "";

    /// <summary>The URL path, with leading and trailing slashes.</summary>
    public string ContentPath { get; init; } = KeyDefaults.Text("ui_config.content_path");

    public UiMetricsConfig Metrics { get; init; } = UiMetricsConfig.None;

    /// <summary>Dashboard URL templates by resource type, such as <c>service</c>. The web UI fills in the placeholders.</summary>
    public SortedMap<string> DashboardUrlTemplates { get; init; } = SortedMap<string>.Empty;

    /// <summary>Whether the web UI is served under <see cref="ContentPath"/>.</summary>
    public bool IsServed => Enabled || Dir.Length > 0;
}

namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>Where the web interface gets the figures of a service's traffic.</summary>
internal sealed record UiMetricsConfig
{
    /// <summary>The provider that is built in.</summary>
    public const string Prometheus = "prometheus";

    public static readonly UiMetricsConfig None = new();

    /// <summary>Empty for no figures.</summary>
    public string Provider { get; init; } = "";

    /// <summary>Scripts that register other providers.</summary>
    public IReadOnlyList<string> ProviderFiles { get; init; } = [];

    /// <summary>Whether the provider is in those scripts.</summary>
    public bool NeedsFiles => ProviderFiles.Count > 0 && Provider is not ("" or Prometheus);

    /// <summary>A JSON object for the provider; empty for none.</summary>
    public string ProviderOptionsJson { get; init; } = "";

    /// <summary>Of the server that the metrics proxy asks; empty for no proxy.</summary>
    public string BaseUrl { get; init; } = "";

    /// <summary>Set on each request to that server.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> AddHeaders { get; init; } = [];

    /// <summary>The paths that may be asked there; empty for all below <see cref="BaseUrl"/>.</summary>
    public IReadOnlyList<string> PathAllowlist { get; init; } = [];
}

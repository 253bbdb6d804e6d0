namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>Settings for the service traffic metrics in the web UI.</summary>
internal sealed record UiMetricsConfig
{
    /// <summary>The built-in provider.</summary>
    public const string Prometheus = "prometheus";

    public static readonly UiMetricsConfig None = new();

    /// <summary>The metrics provider; empty for no metrics.</summary>
    public string Provider { get; init; } = "";

    /// <summary>Scripts that register other providers.</summary>
    public IReadOnlyList<string> ProviderFiles { get; init; } = [];

    /// <summary>Whether the provider is defined in <c>ProviderFiles</c>.</summary>
    public bool NeedsFiles => ProviderFiles.Count > 0 && Provider is not ("" or Prometheus);

    /// <summary>A JSON object for the provider; empty for none.</summary>
    public string ProviderOptionsJson { get; init; } = "";

    /// <summary>The base URL of the metrics proxy's backend; empty to disable the proxy.</summary>
    public string BaseUrl { get; init; } = "";

    /// <summary>Headers added to each request to the backend.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> AddHeaders { get; init; } = [];

    /// <summary>The backend paths that may be requested; empty allows all paths under <see cref="BaseUrl"/>.</summary>
    public IReadOnlyList<string> PathAllowlist { get; init; } = [];
}

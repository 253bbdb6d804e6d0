using System.Text.Json;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Config.Build;

/// <summary>Reads and validates <c>ui_config.metrics_provider</c> with its files and options, and <c>ui_config.metrics_proxy</c>.</summary>
internal static class UiMetricsSection
{
    private const string Options = "ui_config.metrics_provider_options_json";
    private const string BaseUrl = "ui_config.metrics_proxy.base_url";
    private const string Allowlist = "ui_config.metrics_proxy.path_allowlist";

    public static UiMetricsConfig Read(ConfigReader reader)
    {
        string provider = reader.Text("ui_config.metrics_provider");
        IReadOnlyList<string> paths = reader.Strings(Allowlist);
        return new UiMetricsConfig
        {
            Provider = provider,
            ProviderFiles = reader.Strings("ui_config.metrics_provider_files"),
            ProviderOptionsJson = reader.Text(Options),
            BaseUrl = reader.Text(BaseUrl),
            AddHeaders =
            [
                .. reader.List("ui_config.metrics_proxy.add_headers").OfType<ConfigObject>()
                    .Select(static header => KeyValuePair.Create(header["name"] as string ?? "", header["value"] as string ?? "")),
            ],
            PathAllowlist = paths.Count == 0 && provider == UiMetricsConfig.Prometheus ? ["/api/v1/query", "/api/v1/query_range"] : paths,
        };
    }

    public static void Check(UiMetricsConfig config)
    {
        if (config.ProviderOptionsJson.Length > 0 && !IsObject(config.ProviderOptionsJson))
        {
            string received = GoText.Quote(config.ProviderOptionsJson);
            throw new ConfigException($"{Options} must be empty or a string containing a valid JSON object. received: {received}");
        }

        if (config.BaseUrl.Length > 0 && !ConfigValidator.IsWebAddress(config.BaseUrl))
            throw new ConfigException($"{BaseUrl} must be a valid http or https URL. received: {GoText.Quote(config.BaseUrl)}");
        if (config.PathAllowlist.FirstOrDefault(static path => !IsAbsolutePath(path)) is { } other)
            throw new ConfigException($"{Allowlist}: path {GoText.Quote(other)} is not an absolute path");
    }

    private static bool IsAbsolutePath(string path) => path is ['/'] or ['/', not '/', ..] && !path.AsSpan().ContainsAny('?', '#', '%');

    private static bool IsObject(string json)
    {
        try
        {
            using var document = JsonDocument.Parse(json);
            return document.RootElement.ValueKind is JsonValueKind.Object or JsonValueKind.Null;
        }
        catch (JsonException)
        {
            return false;
        }
    }
}

using System.Text;
using System.Text.Encodings.Web;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Http.Ui;

/// <summary>
/// Fills in the parts of the web UI's HTML page that are only known at runtime. The base URL is relative and derived from the depth of the
/// request path, so the UI works behind a proxy that strips any prefix.
/// </summary>
internal static class UiPage
{
    public const string FileName = "index.html";

    private const string Version = "~version";
    private const string Base = """<base href="./">""";
    private const string Settings = """<meta name="settings" content="">""";

    /// <summary>Inserts the asset version into the page.</summary>
    public static string Prepare(string page, string version) => page.Replace(Version, "~" + version, StringComparison.Ordinal);

    /// <param name="page">The page returned by <c>Prepare</c>.</param>
    /// <param name="address">The request path, relative to the UI root.</param>
    /// <param name="settings">The JSON returned by <see cref="WriteSettings"/>.</param>
    public static string Render(string page, string address, string settings)
    {
        int levels = address.AsSpan().Count('/');
        string root = levels == 0 ? "./" : string.Concat(Enumerable.Repeat("../", levels));
        return page
            .Replace(Base, $"<base href=\"{root}\">", StringComparison.Ordinal)
            .Replace(Settings, $"<meta name=\"settings\" content=\"{HtmlEncoder.Default.Encode(settings)}\">", StringComparison.Ordinal);
    }

    public static string WriteSettings(HttpOptions options, bool hasAccessControl)
    {
        // The relative path from the UI root to the agent's root.
        string root = string.Concat(Enumerable.Repeat("../", (options.UiPath ?? "/").AsSpan().Count('/') - 1));
        UiMetricsConfig metrics = options.Ui.Metrics;
        var settings = new PageSettings(
            options.Datacenter, options.Node.Name, ConsulVersion.Product, root + "v1/", hasAccessControl, options.Ui.DashboardUrlTemplates,
            new PageMetrics(metrics.Provider, metrics.ProviderOptionsJson, metrics.BaseUrl.Length > 0, metrics.NeedsFiles));
        return Encoding.UTF8.GetString(JsonBytes.Encode(writer => RecordJson.Write(writer, settings)));
    }
}

using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Http.Ui;

/// <summary>
/// Fills in the page what its files cannot know. It finds its root by counting the levels of its address, so that it works below
/// any prefix that a proxy takes away.
/// </summary>
internal static class UiPage
{
    public const string FileName = "index.html";

    private const string Version = "~version";
    private const string Base = """<base href="./">""";
    private const string Settings = """<meta name="settings" content="">""";

    /// <summary>Names the version of the files.</summary>
    public static string Prepare(string page, string version) => page.Replace(Version, "~" + version, StringComparison.Ordinal);

    /// <param name="page">As prepared.</param>
    /// <param name="address">The asked address below the root of the page.</param>
    /// <param name="settings">As written by <see cref="WriteSettings"/>.</param>
    public static string Place(string page, string address, string settings)
    {
        int levels = address.AsSpan().Count('/');
        string root = levels == 0 ? "./" : string.Concat(Enumerable.Repeat("../", levels));
        return page
            .Replace(Base, $"<base href=\"{root}\">", StringComparison.Ordinal)
            .Replace(Settings, $"<meta name=\"settings\" content=\"{HtmlEncoder.Default.Encode(settings)}\">", StringComparison.Ordinal);
    }

    public static string WriteSettings(HttpOptions options, bool hasAccessControl)
    {
        // From the root of the page to that of the agent.
        string root = string.Concat(Enumerable.Repeat("../", (options.UiPath ?? "/").AsSpan().Count('/') - 1));
        UiMetricsConfig metrics = options.UiMetrics;
        var settings = new PageSettings(
            options.Datacenter, options.NodeName, root + "v1/", hasAccessControl, options.UiDashboards,
            new PageMetrics(metrics.Provider, metrics.ProviderOptionsJson, metrics.BaseUrl.Length > 0, metrics.NeedsFiles));
        using var output = new MemoryStream();
        using (var writer = new Utf8JsonWriter(output)) RecordJson.Write(writer, settings);
        return Encoding.UTF8.GetString(output.GetBuffer().AsSpan(0, (int)output.Length));
    }
}

using System.Security.Cryptography;
using System.Text;
using System.Text.Encodings.Web;
using Consul.Fast.Net;

namespace Consul.Fast.Daemon.Http.Ui;

/// <summary>
/// The frame in which an operator's scripts for metrics run. It has an origin of its own and may load nothing, so that they see neither
/// the page nor its token, and reach only what the page fetches for them.
/// </summary>
/// <param name="Policy">Lets these very scripts run.</param>
internal sealed record ProviderFrame(string Page, string Policy)
{
    /// <summary>Below the root of the page.</summary>
    public const string Address = "~provider";

    /// <summary>The page's own script in the frame, which comes first.</summary>
    public const string HostScript = "provider-host.js";

    /// <param name="host">The text of <see cref="HostScript"/>.</param>
    /// <param name="files">Read anew each time, so that they can be worked on.</param>
    public static ProviderFrame Read(string host, IEnumerable<string> files)
    {
        IEnumerable<string> others = files.SelectMany(static file => new[] { Announcing(file), ScriptOf(file) });
        string[] scripts = [.. others.Prepend(host).Select(Embeddable)];
        string hashes = string.Join(' ', scripts.Select(HashOf));
        return new ProviderFrame(
            $"<!doctype html><title>Metrics</title>{string.Concat(scripts.Select(static script => $"<script>{script}</script>"))}",
            $"sandbox allow-scripts; default-src 'none'; script-src {hashes}; form-action 'none'; frame-ancestors 'self'");
    }

    /// <summary>So that a fault of the script that follows can be told with its name.</summary>
    private static string Announcing(string file) => $"consul.file = {Literal(Path.GetFileName(file))};";

    private static string Literal(string text) => $"\"{JavaScriptEncoder.Default.Encode(text)}\"";

    /// <summary>For a file that cannot be read, a script that says so to who looks at the page.</summary>
    private static string ScriptOf(string file)
    {
        try
        {
            return File.ReadAllText(file);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return $"throw {Literal($"the agent cannot read it: {FileErrorText.Of(fault)}")};";
        }
    }

    /// <summary>As the browser will read it, and without what would end its element.</summary>
    private static string Embeddable(string script) => script
        .Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n')
        .Replace("</script", @"<\/script", StringComparison.OrdinalIgnoreCase).Replace("<!--", @"\x3C!--", StringComparison.Ordinal);

    private static string HashOf(string script) => $"'sha256-{Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(script)))}'";
}

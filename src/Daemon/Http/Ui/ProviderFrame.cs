using System.Security.Cryptography;
using System.Text;
using System.Text.Encodings.Web;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Http.Ui;

/// <summary>
/// The iframe that runs the operator's metrics provider scripts. It has its own origin and may not load anything, so the scripts cannot
/// access the web UI or its token, and get only the data that the UI fetches for them.
/// </summary>
/// <param name="Policy">The Content Security Policy, which allows exactly these scripts.</param>
internal sealed record ProviderFrame(string Page, string Policy)
{
    /// <summary>The frame's path, relative to the UI root.</summary>
    public const string Address = "~provider";

    /// <summary>The UI's own script, which runs first in the frame.</summary>
    public const string HostScript = "provider-host.js";

    /// <param name="host">The source of <see cref="HostScript"/>.</param>
    /// <param name="files">The provider files. They are reread on every request, so that edits take effect immediately.</param>
    public static ProviderFrame Read(string host, IEnumerable<string> files)
    {
        IEnumerable<string> others = files.SelectMany(static file => new[] { Announcing(file), GetScript(file) });
        string[] scripts = [.. others.Prepend(host).Select(Embeddable)];
        string hashes = string.Join(' ', scripts.Select(ComputeHash));
        return new ProviderFrame(
            $"<!doctype html><title>Metrics</title>{string.Concat(scripts.Select(static script => $"<script>{script}</script>"))}",
            $"sandbox allow-scripts; default-src 'none'; script-src {hashes}; form-action 'none'; frame-ancestors 'self'");
    }

    /// <summary>Returns a script that records the next script's file name, for error reports.</summary>
    private static string Announcing(string file) => $"consul.file = {Literal(Path.GetFileName(file))};";

    private static string Literal(string text) => $"\"{JavaScriptEncoder.Default.Encode(text)}\"";

    /// <summary>Reads a script file. If the file is unreadable, returns a script that reports the error in the UI.</summary>
    private static string GetScript(string file)
    {
        try
        {
            return File.ReadAllText(file);
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return $"throw {Literal($"the agent cannot read it: {GoErrors.Reason(ex)}")};";
        }
    }

    /// <summary>Normalizes line endings as the browser will, and escapes sequences that would end the script element.</summary>
    private static string Embeddable(string script) => script
        .Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n')
        .Replace("</script", @"<\/script", StringComparison.OrdinalIgnoreCase).Replace("<!--", @"\x3C!--", StringComparison.Ordinal);

    private static string ComputeHash(string script) =>
        $"'sha256-{Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(script)))}'";
}

using System.Text;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Http.Ui;
using Consul.Fast.Net;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>Serves the web UI: a single HTML page for all UI routes, plus its static assets.</summary>
/// <param name="ui">Selects the UI files and the path they are served at.</param>
/// <param name="hasAccessControl">Whether ACLs are enabled, so that users must log in.</param>
internal sealed class UiEndpoint(UiConfig ui, bool hasAccessControl)
{
    private const string Methods = "GET,HEAD";
    private const string Policy =
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'self'; "
        + "form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'";

    private static readonly KeyValuePair<string, string>[] s_guards =
    [
        new("X-Content-Type-Options", "nosniff"),
        new("Referrer-Policy", "no-referrer"),
        new("X-Frame-Options", "DENY"),
        new("Cross-Origin-Opener-Policy", "same-origin"),
        new("Cross-Origin-Resource-Policy", "same-origin"),
    ];

    private readonly Lazy<UiFiles> _files = new(UiFiles.Load);
    private readonly WorkQueue _reads = new("ui-files");
    private readonly UiFolder? _folder = ui.Dir.Length > 0 ? new UiFolder(ui.Dir) : null;

    public void Map(RouteTable routes)
    {
        routes.Add("/robots.txt", Methods, Robots);
        // If the UI is served at the root, RootEndpoint forwards non-API paths to it.
        if (ui.ContentPath != "/") routes.Add(ui.ContentPath, Methods, HandleAsync, new() { TakesPathAsSent = true });
    }

    public async ValueTask HandleAsync(HttpExchange exchange)
    {
        string address = exchange.Argument;
        exchange.Headers.Vary = "Accept-Encoding";
        bool isFrame = address == ProviderFrame.Address && exchange.Options.Ui.Metrics.NeedsFiles;
        if (_folder is null && _files.IsValueCreated && !isFrame)
        {
            ServeBuiltIn(exchange, address);
            return;
        }

        // Leave the connection thread to read from disk or to load the assets on the first request.
        await _reads.RunAsync(() =>
        {
            if (isFrame) ServeProviderFrame(exchange);
            else if (_folder is null) ServeBuiltIn(exchange, address);
            else ServeFromFolder(exchange, _folder, address);
        });
    }

    private static ValueTask Robots(HttpExchange exchange)
    {
        exchange.Text(StatusCodes.Status200OK, "# http://www.robotstxt.org\nUser-agent: *\nDisallow: /");
        return default;
    }

    private void ServeBuiltIn(HttpExchange exchange, string address)
    {
        UiFiles files = _files.Value;
        // Response headers configured by the operator take precedence.
        if (exchange.Headers.ContentSecurityPolicy.Count == 0)
            exchange.Headers.ContentSecurityPolicy = exchange.Options.Ui.Metrics.NeedsFiles ? Policy + "; frame-src 'self'" : Policy;
        foreach ((string name, string value) in s_guards)
        {
            if (exchange.Headers[name].Count == 0) exchange.Headers[name] = value;
        }

        if (!address.StartsWith('~'))
        {
            ServePage(exchange, files.Page, address);
            return;
        }

        string version = $"~{files.Version}/";
        // Return a 404 for assets of another version, so that a page never mixes assets from two versions.
        if (!address.StartsWith(version, StringComparison.Ordinal) || !files.All.TryGetValue(address[version.Length..], out UiFile? file))
        {
            exchange.Empty(StatusCodes.Status404NotFound);
            return;
        }

        exchange.Headers.CacheControl = "public, max-age=31536000, immutable";
        bool isGzip = exchange.Compresses(file.Text.Length);
        if (!IsKnown(exchange, file.ETag, isGzip)) exchange.Shared(file.ContentType, isGzip ? file.Gzip : file.Text, isGzip);
    }

    private void ServeProviderFrame(HttpExchange exchange)
    {
        ProviderFrame frame = ProviderFrame.Read(_files.Value.ProviderHost, exchange.Options.Ui.Metrics.ProviderFiles);
        exchange.Headers.CacheControl = "no-cache";
        exchange.Headers.ContentSecurityPolicy = frame.Policy;
        exchange.Headers.XFrameOptions = "SAMEORIGIN";
        exchange.Text(StatusCodes.Status200OK, frame.Page, UiFile.GetType(UiPage.FileName));
    }

    private void ServeFromFolder(HttpExchange exchange, UiFolder folder, string address)
    {
        exchange.Headers.CacheControl = "no-cache";
        if (folder.Read(address) is { } file && file.Name != UiPage.FileName)
            exchange.Bytes(StatusCodes.Status200OK, UiFile.GetType(file.Name), file.Content);
        else if (!address.StartsWith('~') && folder.ReadPage() is { } page)
            ServePage(exchange, page, address);
        else exchange.Empty(StatusCodes.Status404NotFound);
    }

    private void ServePage(HttpExchange exchange, string page, string address)
    {
        exchange.Headers.CacheControl = "no-cache";
        byte[] text = Encoding.UTF8.GetBytes(UiPage.Render(page, address, UiPage.WriteSettings(exchange.Options, hasAccessControl)));
        if (!IsKnown(exchange, UiFile.GetTag(text), exchange.Compresses(text.Length)))
            exchange.Bytes(StatusCodes.Status200OK, UiFile.GetType(UiPage.FileName), text);
    }

    /// <summary>Sets the ETag. Returns true, after setting a 304 response, if the browser's cached copy matches.</summary>
    private static bool IsKnown(HttpExchange exchange, string tag, bool isGzip)
    {
        string quoted = isGzip ? $"\"{tag}-gzip\"" : $"\"{tag}\"";
        exchange.Headers.ETag = quoted;
        string known = exchange.RequestHeaders.IfNoneMatch.ToString();
        if (known != "*" && !known.Contains(quoted, StringComparison.Ordinal)) return false;
        exchange.Empty(StatusCodes.Status304NotModified);
        return true;
    }
}

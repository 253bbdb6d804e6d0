using System.IO.Compression;
using System.Text.Json;
using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Http.Endpoints;
using Consul.Fast.Daemon.Http.Ui;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Http.Ui;

public sealed partial class UiEndpointTests
{
    private const int MostCompressedBytes = 92_000;

    private static readonly HttpOptions s_options = new() { Ui = new() { Enabled = true, ContentPath = "/ui/" }, Node = new() { Datacenter = "dc1", Name = "n1" } };

    [Theory]
    [InlineData("/ui/", "./")]
    [InlineData("/ui/dc1/services", "../")]
    [InlineData("/ui/dc1/kv/a//b/%2e%2e/edit", "../../../../../../")]
    [InlineData("/ui/dc1/services/..", "../../")]
    public async Task Index_is_served_for_every_path_with_the_right_base_href(string target, string root)
    {
        await using HttpTestServer server = await StartAsync();
        RawResponse response = await server.GetRawAsync(target);
        Assert.Equal((200, "text/html; charset=utf-8", "no-cache"), (response.Status, response.Header("Content-Type"), response.Header("Cache-Control")));
        Assert.Contains($"<base href=\"{root}\">", response.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Index_references_assets_that_exist_and_are_immutable()
    {
        await using HttpTestServer server = await StartAsync();
        string page = (await server.GetRawAsync("/ui/")).Body;
        string[] files = [.. FileReference().Matches(page).Select(static match => match.Groups[1].Value).Distinct()];
        UiFiles all = UiFiles.Load();
        Assert.Equal(all.All.Keys.Select(name => $"~{all.Version}/{name}").Order(), files.Order());
        foreach (string file in files)
        {
            RawResponse response = await server.GetRawAsync("/ui/" + file);
            Assert.Equal((200, "public, max-age=31536000, immutable"), (response.Status, response.Header("Cache-Control")));
            Assert.Equal(304, (await server.GetRawAsync("/ui/" + file, $"If-None-Match: {response.Header("ETag")}")).Status);
        }
    }

    [Fact]
    public async Task Missing_asset_returns_404_instead_of_the_index()
    {
        await using HttpTestServer server = await StartAsync();
        Assert.Equal((404, ""), await StatusAsync(server, "/ui/~0/app.js"));
        Assert.Equal((404, ""), await StatusAsync(server, $"/ui/~{UiFiles.Load().Version}/none.js"));
        Assert.Equal(404, (await StatusAsync(server, "/other")).Status);
    }

    [Fact]
    public async Task Matching_etag_returns_304()
    {
        await using HttpTestServer server = await StartAsync();
        RawResponse first = await server.GetRawAsync("/ui/dc1/nodes");
        Assert.Equal(304, (await server.GetRawAsync("/ui/dc1/nodes", $"If-None-Match: \"x\", {first.Header("ETag")}")).Status);
        Assert.Equal(200, (await server.GetRawAsync("/ui/", $"If-None-Match: {first.Header("ETag")}")).Status);
    }

    [Fact]
    public async Task Security_headers_block_cross_origin_content()
    {
        await using HttpTestServer server = await StartAsync();
        RawResponse response = await server.GetRawAsync("/ui/");
        Assert.StartsWith("default-src 'none'; script-src 'self';", response.Header("Content-Security-Policy"), StringComparison.Ordinal);
        Assert.Equal(("nosniff", "no-referrer", "DENY"), (response.Header("X-Content-Type-Options"), response.Header("Referrer-Policy"), response.Header("X-Frame-Options")));
        await using HttpTestServer own = await StartAsync(s_options with { Http = new() { ResponseHeaders = [new("Content-Security-Policy", "default-src 'self'")] } });
        Assert.Equal("default-src 'self'", (await own.GetRawAsync("/ui/")).Header("Content-Security-Policy"));
    }

    [Fact]
    public async Task Head_has_no_body()
    {
        await using HttpTestServer server = await StartAsync();
        RawResponse response = await server.SendRawAsync("HEAD", $"/ui/~{UiFiles.Load().Version}/app.js");
        Assert.Equal((200, ""), (response.Status, response.Body));
        Assert.Equal(405, (await server.SendRawAsync("POST", "/ui/")).Status);
    }

    [Theory]
    [InlineData("/ui/", "../v1/")]
    [InlineData("/ops/consul/", "../../v1/")]
    [InlineData("/", "v1/")]
    public async Task Ui_finds_the_api_from_any_content_path(string root, string interfaceRoot)
    {
        await using HttpTestServer server = await StartAsync(s_options with { Ui = new() { Enabled = true, ContentPath = root } }, new UiConfig { Enabled = true, ContentPath = root });
        string page = (await server.GetRawAsync(root + "dc1/services")).Body;
        string settings = System.Net.WebUtility.HtmlDecode(Settings().Match(page).Groups[1].Value);
        Assert.Equal(interfaceRoot, JsonElement.Parse(settings).GetProperty("api").GetString());
        // Keys may contain empty segments, which are preserved in their URL.
        RawResponse odd = await server.GetRawAsync(root + "dc1/kv/a//b/%2E/edit");
        Assert.Equal((200, true), (odd.Status, odd.Body.Contains("<base href=\"../../../../../../\">", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Settings_are_html_escaped()
    {
        await using HttpTestServer server = await StartAsync(s_options with { Ui = new() { DashboardUrlTemplates = SortedMap<string>.Create([new("service", "http://x/\"><script>alert(1)</script>")]) } });
        Assert.DoesNotContain("<script>alert", (await server.GetRawAsync("/ui/")).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Custom_ui_dir_replaces_the_built_in_ui()
    {
        string folder = Directory.CreateTempSubdirectory("consul-fast-ui-").FullName;
        try
        {
            string site = Directory.CreateDirectory(Path.Combine(folder, "site")).FullName;
            await File.WriteAllTextAsync(Path.Combine(site, "index.html"), "<p>mine");
            await File.WriteAllTextAsync(Path.Combine(site, "a b.css"), "p {}");
            await File.WriteAllTextAsync(Path.Combine(folder, "secret"), "no");
            await using HttpTestServer server = await StartAsync(s_options, new UiConfig { Dir = site });
            RawResponse page = await server.GetRawAsync("/ui/dc1/services");
            Assert.Equal((200, "<p>mine", null), (page.Status, page.Body, page.Header("Content-Security-Policy")));
            RawResponse style = await server.GetRawAsync("/ui/a%20b.css");
            Assert.Equal(("text/css; charset=utf-8", "p {}"), (style.Header("Content-Type"), style.Body));
            foreach (string way in new[] { "../secret", "%2e%2e/secret", "..%2fsecret", "//" + folder + "/secret", "%00", "~x/../secret" })
                Assert.DoesNotContain("no", (await server.GetRawAsync("/ui/" + way)).Body, StringComparison.Ordinal);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    [Fact]
    public void Files_stay_small()
    {
        UiFiles files = UiFiles.Load();
        Assert.InRange(files.All.Values.Sum(static file => file.Gzip.Length) + files.Page.Length, 1, MostCompressedBytes);
        foreach (UiFile file in files.All.Values)
        {
            using var plain = new MemoryStream();
            using (var gzip = new GZipStream(new MemoryStream(file.Gzip), CompressionMode.Decompress)) gzip.CopyTo(plain);
            Assert.Equal(file.Text, plain.ToArray());
        }
    }

    [Fact]
    public async Task Robots_txt_disallows_everything()
    {
        await using HttpTestServer server = await StartAsync();
        Assert.Equal((200, "# http://www.robotstxt.org\nUser-agent: *\nDisallow: /"), await StatusAsync(server, "/robots.txt"));
        RawResponse root = await server.GetRawAsync("/");
        Assert.Equal((301, "/ui/"), (root.Status, root.Header("Location")));
        Assert.Equal("/ui/", (await server.GetRawAsync("/ui")).Header("Location"));
    }

    private static Task<HttpTestServer> StartAsync(HttpOptions? options = null, UiConfig? ui = null)
    {
        ui ??= new UiConfig { Enabled = true };
        var endpoint = new UiEndpoint(ui, hasAccessControl: false);
        return HttpTestServer.StartAsync(endpoint.Map, options ?? s_options, page: ui.ContentPath == "/" ? endpoint.HandleAsync : null);
    }

    private static async Task<(int Status, string Body)> StatusAsync(HttpTestServer server, string target)
    {
        RawResponse response = await server.GetRawAsync(target);
        return (response.Status, response.Body);
    }

    [GeneratedRegex("(?:href|src)=\"(~[^\"]+)\"")]
    private static partial Regex FileReference();

    [GeneratedRegex("name=\"settings\" content=\"([^\"]*)\"")]
    private static partial Regex Settings();
}

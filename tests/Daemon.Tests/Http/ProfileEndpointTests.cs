using System.IO.Compression;
using System.Text;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Http.Endpoints;

namespace Consul.Fast.Daemon.Tests.Http;

public sealed class ProfileEndpointTests
{
    [Theory]
    [InlineData("GET", "/debug/pprof/", 200)]
    [InlineData("GET", "/debug/pprof/cmdline", 200)]
    [InlineData("GET", "/debug/pprof/trace?seconds=0.01", 200)]
    [InlineData("GET", "/debug/pprof/mutex", 501)]
    [InlineData("POST", "/debug/pprof/symbol", 501)]
    [InlineData("GET", "/debug/pprof/nope", 404)]
    public async Task Profiles_are_denied_unless_debugging_is_enabled(string method, string path, int status)
    {
        bool debug = false;
        await using HttpTestServer server = await StartAsync(() => debug);
        RawResponse response = await server.SendRawAsync(method, path);
        Assert.Equal((401, "ACL support disabled", "Accept-Encoding"), (response.Status, response.Body, response.Header("Vary")));
        debug = true;
        Assert.Equal(status, (await server.SendRawAsync(method, path)).Status);
    }

    [Theory]
    [InlineData("heap", "inuse_space", "bytes", "heap")]
    [InlineData("goroutine", "goroutine", "count", "threads")]
    [InlineData("profile?seconds=1", "cpu", "nanoseconds", "threads")]
    [InlineData("trace", "cpu", "nanoseconds", "threads")]
    public async Task Profiles_contain_the_expected_sample_types(string path, string type, string unit, string name)
    {
        await using HttpTestServer server = await StartAsync(static () => true);
        await using var profile = new GZipStream(
            await server.Client.GetStreamAsync(new Uri("/debug/pprof/" + path, UriKind.Relative)), CompressionMode.Decompress);
        using var content = new MemoryStream();
        await profile.CopyToAsync(content);
        string text = Encoding.Latin1.GetString(content.ToArray());
        // The pprof string table starts with the empty string, and each string is preceded by its tag and length.
        Assert.Contains($"2\02{(char)type.Length}{type}2{(char)unit.Length}{unit}2", text, StringComparison.Ordinal);
        Assert.Contains($"2{(char)name.Length}{name}2", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Path_without_its_slash_is_redirected()
    {
        await using HttpTestServer server = await StartAsync(static () => false);
        RawResponse response = await server.GetRawAsync("/debug/pprof");
        Assert.Equal((301, "/debug/pprof/"), (response.Status, response.Header("Location")));
    }

    private static Task<HttpTestServer> StartAsync(Func<bool> debug) =>
        HttpTestServer.StartAsync(new ProfileEndpoint(() => new AgentConfig { Node = new NodeConfig { EnableDebug = debug() } }, AgentAuthorization.Open).Map);
}

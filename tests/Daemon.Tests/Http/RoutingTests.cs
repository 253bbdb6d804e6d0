using System.Text;
using Consul.Fast.Daemon.Http.Routing;

namespace Consul.Fast.Daemon.Tests.Http;

public sealed class RoutingTests : IAsyncLifetime
{
    private HttpTestServer _server = null!;

    public async ValueTask InitializeAsync() => _server = await HttpTestServer.StartAsync(Map);

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    [Theory]
    [InlineData("/v1/kv/a", "kv|a")]
    [InlineData("/v1/kv/", "kv|")]
    [InlineData("/v1/kv/a/b/c/", "kv|a/b/c/")]
    [InlineData("/v1/kv/a%2Fb", "kv|a/b")]
    [InlineData("/v1/kv/a+b", "kv|a+b")]
    [InlineData("/v1/kv/a%20b", "kv|a b")]
    [InlineData("/v1/kv/%C3%A9", "kv|é")]
    [InlineData("/v1/k%76/x", "kv|x")]
    [InlineData("/v1/kv/deep/er", "kv|deep/er")]
    [InlineData("/v1/kv/deep/x/y", "kv|deep/x/y")]
    [InlineData("/v1/agent/self", "self|")]
    [InlineData("/v1/agent/self?x=/v1/kv/", "self|")]
    [InlineData("/v1/agent/check/pass/a", "pass|a")]
    [InlineData("/v1/kv/.hidden", "kv|.hidden")]
    [InlineData("/v1/kv/a..b", "kv|a..b")]
    [InlineData("http://other/v1/kv/abs", "kv|abs")]
    public async Task Path_matches_the_longest_pattern_with_its_argument(string target, string expected)
    {
        RawResponse response = await _server.GetRawAsync(target);
        Assert.Equal(200, response.Status);
        Assert.Equal(expected, response.Body);
        Assert.Equal("Accept-Encoding", response.Header("Vary"));
        Assert.Equal("allow", response.Header("X-Consul-Default-Acl-Policy"));
        Assert.NotNull(response.Header("Date"));
        Assert.Null(response.Header("Server"));
    }

    [Theory]
    [InlineData("/v1/kv", "/v1/kv/")]
    [InlineData("/v1/kv?recurse&x=1", "/v1/kv/?recurse&x=1")]
    [InlineData("//v1/kv/foo", "/v1/kv/foo")]
    [InlineData("/v1/./kv/a%20b/", "/v1/kv/a%20b/")]
    [InlineData("/v1//kv", "/v1/kv/")]
    [InlineData("/../v1/kv/a", "/v1/kv/a")]
    public async Task Non_canonical_path_is_redirected(string target, string location)
    {
        RawResponse response = await _server.GetRawAsync(target);
        Assert.Equal(301, response.Status);
        Assert.Equal(location, response.Header("Location"));
        Assert.Equal("text/html; charset=utf-8", response.Header("Content-Type"));
        Assert.Equal($"<a href=\"{location.Replace("&", "&amp;", StringComparison.Ordinal)}\">Moved Permanently</a>.\n\n", response.Body);
        Assert.Null(response.Header("Vary"));

        RawResponse put = await _server.SendRawAsync("PUT", target, "x");
        Assert.Equal(301, put.Status);
        Assert.Equal("", put.Body);
    }

    [Theory]
    [InlineData("/v1/kv/%2Ffoo", "/foo")]
    [InlineData("/v1/kv//foo", "/foo")]
    [InlineData("/v1/kv/a/../b", "a/../b")]
    [InlineData("/v1/kv/a%2F..%2Fb", "a/../b")]
    [InlineData("/v1/kv/a/./b/", "a/./b/")]
    [InlineData("/v1/kv/a%2F%2Fb%20c", "a//b c")]
    [InlineData("/v1/kv/..", "..")]
    [InlineData("/v1/kv/../agent/self", "../agent/self")]
    [InlineData("/v1/agent/check/pass/x/../y", "x/../y")]
    public async Task Name_that_path_cleaning_would_change_is_rejected_for_writes(string target, string name)
    {
        foreach (string method in (string[])["PUT", "DELETE"])
        {
            RawResponse response = await _server.SendRawAsync(method, target, "x");
            Assert.Equal(400, response.Status);
            Assert.Equal($"Invalid name \"{name}\": a name in a path must not begin with \"/\" or have an empty, \".\" or \"..\" part", response.Body);
            Assert.Null(response.Header("Location"));
        }

        Assert.Equal(name.StartsWith("..", StringComparison.Ordinal) ? 400 : 301, (await _server.GetRawAsync(target)).Status);
    }

    [Theory]
    [InlineData("/v1/kv/../agent/self", "/v1/kv/")]
    [InlineData("/v1/kv/%2e%2e%2fagent%2fself", "/v1/kv/")]
    [InlineData("/v1/kv/app/..x/../../../agent/self", "/v1/kv/")]
    [InlineData("//v1/./kv//../../ui/", "/v1/kv/")]
    [InlineData("/v1/agent/check/pass/../../self", "/v1/agent/check/pass/")]
    public async Task Read_is_not_redirected_out_of_its_route(string target, string route)
    {
        RawResponse response = await _server.GetRawAsync(target);
        Assert.Equal((400, null), (response.Status, response.Header("Location")));
        Assert.EndsWith($"its \"..\" parts must not leave {route}", response.Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/v1/agent/self/", "not a recognized HTTP API endpoint")]
    [InlineData("/v1/none", "not a recognized HTTP API endpoint")]
    [InlineData("/V1/kv/a", "if attempting to use the HTTP API, ensure the path starts with '/v1/'")]
    [InlineData("/uix", "if attempting to use the HTTP API, ensure the path starts with '/v1/'")]
    [InlineData("/ui", "the web UI is disabled on this agent. Set ui_config.enabled = true or pass -ui, and restart the agent")]
    [InlineData("/ui/dc1/services", "the web UI is disabled on this agent. Set ui_config.enabled = true or pass -ui, and restart the agent")]
    [InlineData("/x", "if attempting to use the HTTP API, ensure the path starts with '/v1/'")]
    public async Task Unknown_path_is_not_found_and_says_why(string target, string reason)
    {
        RawResponse response = await _server.GetRawAsync(target);
        Assert.Equal((404, "Invalid URL path: " + reason), (response.Status, response.Body));
        Assert.Null(response.Header("Vary"));
    }

    [Theory]
    [InlineData("/v1/kv/%zz")]
    [InlineData("/v1/kv/%2")]
    [InlineData("/v1/kv/%")]
    public async Task Broken_escape_in_the_path_is_a_bad_request(string target)
    {
        RawResponse response = await _server.GetRawAsync(target);
        Assert.Equal(400, response.Status);
        Assert.Equal("400 Bad Request", response.Body);
    }

    [Theory]
    [InlineData("/v1/kv/a%01b")]
    [InlineData("/v1/kv/%7F")]
    [InlineData("/v1/kv/%E2%80%8B")]
    [InlineData("/v1/kv/%C2%A0")]
    public async Task Unprintable_path_is_rejected_without_body(string target)
    {
        RawResponse response = await _server.GetRawAsync(target);
        Assert.Equal(400, response.Status);
        Assert.Equal("", response.Body);
        Assert.Null(response.Header("Vary"));
    }

    [Fact]
    public async Task Argument_bytes_are_not_forced_to_be_text()
    {
        RawResponse response = await _server.GetRawAsync("/v1/bytes/%ff%41");
        Assert.Equal("FF41", response.Body);
    }

    [Fact]
    public async Task Root_names_the_agent()
    {
        RawResponse response = await _server.GetRawAsync("/");
        Assert.Equal((200, "Consul Agent"), (response.Status, response.Body));
    }

    [Theory]
    [InlineData("GET", "token=s3cret%zz", "Invalid URL escape")]
    [InlineData("GET", "a;b", "Invalid semicolon")]
    [InlineData("GET", "raw&token=s3cret;y", "Invalid semicolon")]
    [InlineData("PUT", "cas=0;x=1", "Invalid semicolon")]
    public async Task Broken_query_is_explained_without_quoting_it(string method, string query, string cause)
    {
        RawResponse response = await _server.SendRawAsync(method, "/v1/kv/a?" + query);
        Assert.Equal(500, response.Status);
        Assert.StartsWith(cause, response.Body, StringComparison.Ordinal);
        Assert.DoesNotContain("s3cret", response.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Wrong_method_lists_the_allowed_methods()
    {
        RawResponse response = await _server.SendRawAsync("POST", "/v1/kv/a");
        Assert.Equal((405, "method POST not allowed"), (response.Status, response.Body));
        Assert.Equal("OPTIONS,GET,PUT,DELETE", response.Header("Allow"));
    }

    [Fact]
    public async Task Head_is_rejected_without_body()
    {
        RawResponse response = await _server.SendRawAsync("HEAD", "/v1/kv/a");
        Assert.Equal((405, ""), (response.Status, response.Body));
    }

    [Fact]
    public async Task Options_lists_methods()
    {
        RawResponse response = await _server.SendRawAsync("OPTIONS", "/v1/kv/a");
        Assert.Equal((200, ""), (response.Status, response.Body));
        Assert.Equal("OPTIONS,GET,PUT,DELETE", response.Header("Allow"));
        Assert.Equal("0", response.Header("Content-Length"));
    }

    [Fact]
    public void Pattern_registered_twice_is_an_error()
    {
        var routes = new RouteTable();
        routes.Add("/v1/x", "GET", static _ => default);
        Assert.Throws<ArgumentException>(() => routes.Add("/v1/x", "GET", static _ => default));
    }

    private static void Map(RouteTable routes)
    {
        routes.Add("/v1/kv/", "GET,PUT,DELETE", Echo("kv"));
        routes.Add("/v1/agent/self", "GET", Echo("self"));
        routes.Add("/v1/agent/check/pass/", "PUT,GET", Echo("pass"));
        routes.Add("/v1/bytes/", "GET", static e =>
        {
            e.Text(200, Convert.ToHexString(e.ArgumentBytes.Span));
            return default;
        });
    }

    private static HttpHandler Echo(string name) => exchange =>
    {
        string bytes = Encoding.UTF8.GetString(exchange.ArgumentBytes.Span);
        string argument = exchange.Route!.IsPrefix ? exchange.Argument : "";
        Assert.Equal(argument, bytes);
        exchange.Text(200, $"{name}|{argument}");
        return default;
    };
}

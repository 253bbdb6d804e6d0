using Consul.Fast.Daemon.Tests.Server;

namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>Tests <c>connect expose</c> against a server.</summary>
public sealed class ConnectExposeTests : IAsyncLifetime
{
    private const string Updated = "Successfully updated config entry for ingress service \"ing\"\n";
    private const string Intention = "/v1/connect/intentions/exact?source=ing&destination=web";

    private TestServer _server = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync();
        await _server.MigrateIntentionsAsync();
    }

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    [Fact]
    public async Task Listeners_and_services_are_added_and_replaced()
    {
        await _server.PutAsync("/v1/config", """{"Kind":"service-defaults","Name":"web","Protocol":"http"}""");
        await _server.PutAsync("/v1/config", """{"Kind":"service-defaults","Name":"api","Protocol":"http"}""");
        Assert.Equal(200, (await _server.PutAsync(Intention, """{"Action":"deny"}""")).Status);
        foreach ((string service, string flags) in new[] { ("db", "-port=1"), ("web", "-port=2 -protocol=http"), ("default/api", "-port=2 -protocol=http") })
        {
            Assert.Equal(
                $"0 {Updated}Successfully set up intention for \"ing\" -> \"{service}\"\n", await RunAsync($"-ingress-gateway=ing -service={service} {flags}"));
        }

        Assert.Equal(
            $"0 Updating service definition for \"web\" on listener with port 2\n{Updated}Intention already exists for \"ing\" -> \"web\"\n",
            await RunAsync("-ingress-gateway=ing -service=web -port=2 -protocol=http -host=a.example -host=b.example"));
        Assert.Equal(
            "1 Listener on port 2 already configured with conflicting protocol \"http\"\n", await RunAsync("-ingress-gateway=ing -service=db -port=2"));
        Assert.Equal(
            """[{"Port":1,"Protocol":"tcp","Services":[{"Name":"db","Hosts":null}]},{"Port":2,"Protocol":"http","Services":"""
                + """[{"Name":"web","Hosts":["a.example","b.example"]},{"Name":"api","Hosts":null}]}]""",
            (await _server.GetAsync("/v1/config/ingress-gateway/ing")).Json.GetProperty("Listeners").GetRawText());
        Assert.Equal("allow", (await _server.GetAsync(Intention)).Json.GetProperty("Action").GetString());
    }

    [Theory]
    [InlineData("-port=1", "A service name must be given")]
    [InlineData("-service=a/web", "Invalid service name")]
    [InlineData("-service=web", "An ingress gateway service must be given")]
    [InlineData("-service=web -ingress-gateway=ing", "A port must be provided")]
    [InlineData("-service=web -ingress-gateway=ing -port=70000", "Invalid port 70000")]
    [InlineData("-service=web -ingress-gateway=ing -port=1 -protocol=http", "Error writing ingress config entry: ")]
    public async Task Rejected_command_creates_no_intention(string flags, string error)
    {
        Assert.StartsWith("1 " + error, await RunAsync(flags), StringComparison.Ordinal);
        Assert.Equal(404, (await _server.GetAsync(Intention)).Status);
    }

    private async Task<string> RunAsync(string flags)
    {
        CliRun run = await CliRun.Create(["connect", "expose", .. flags.Split(' ')], new() { ["CONSUL_HTTP_ADDR"] = _server.Http.Client.BaseAddress!.ToString() }, []);
        return $"{run.Exit} {run.Out}{run.Error}";
    }
}

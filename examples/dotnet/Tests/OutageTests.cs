using System.Diagnostics;
using System.Text;
using System.Text.RegularExpressions;
using Consul;
using Xunit;

namespace Sample;

/// <summary>Each test starts both services in its own secured cluster. A greeting passes from web to greeter, and back to web.</summary>
public sealed class OutageTests : IAsyncLifetime
{
    private readonly SecuredCluster _cluster = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly List<ServiceProcess> _processes = [];
    private ServiceProcess _web = null!;
    private ServiceProcess _greeter = null!;
    private TokenEntry _greeterToken = null!;

    private ConsulClient Operator => _cluster.Operator;

    public async ValueTask InitializeAsync()
    {
        await _cluster.StartAsync();
        await SetAsync("config/greeter/Greeting", "Hi");
        await _cluster.IssueTokenAsync("web");
        _greeterToken = await _cluster.IssueTokenAsync("greeter");
        (_web, _greeter) = (Start("Web"), Start("Greeter"));
        await UntilAsync("both are healthy", async () => (await FindAsync("web")).Length + (await FindAsync("greeter")).Length == 2);
        AgentService web = (await FindAsync("web"))[0].Service;
        _http.BaseAddress = new Uri($"http://{web.Address}:{web.Port}");
        await ExpectAsync("Hi, world!");
    }

    public ValueTask DisposeAsync()
    {
        _processes.ForEach(process => process.Dispose());
        _http.Dispose();
        _cluster.Dispose();
        return default;
    }

    [Fact]
    public async Task Services_work_through_a_restart_of_both_agents()
    {
        await _cluster.Client.StopAsync();
        await UntilAsync("web logs the outage", () => _web.Log.Contains("Cannot follow the service \"greeter\""));
        await SetAsync("config/web/Audience", "everyone");
        await _cluster.Server.StopAsync();
        Assert.Equal("Hi, world!", await _http.GetStringAsync("/"));

        await _cluster.Server.RestartAsync();
        await _cluster.Client.RestartAsync();

        await ExpectAsync("Hi, everyone!");
        await SetAsync("config/greeter/Greeting", "Welcome back");
        await ExpectAsync("Welcome back, everyone!");
        await ReplaceGreeterAsync("Welcome back, everyone!");
    }

    [Fact]
    public async Task Service_keeps_its_settings_until_a_revoked_token_is_replaced()
    {
        await Operator.Token.Delete(_greeterToken.AccessorID);
        await SetAsync("config/greeter/Greeting", "Good morning");
        await UntilAsync("greeter logs the cause", () => Regex.IsMatch(_greeter.Log, "config/greeter/.*ACL not found"));
        Assert.Equal("Hi, world!", await _http.GetStringAsync("/"));

        TokenEntry replacement = await _cluster.IssueTokenAsync("greeter");

        await ExpectAsync("Good morning, world!");
        await ReplaceGreeterAsync("Good morning, world!");
        Assert.All(_processes, process => Assert.DoesNotContain(_greeterToken.SecretID, process.Log));
        Assert.All(_processes, process => Assert.DoesNotContain(replacement.SecretID, process.Log));
    }

    [Fact]
    public async Task Services_follow_a_snapshot_restore()
    {
        var snapshot = new MemoryStream();
        await (await Operator.Snapshot.Save()).Response.CopyToAsync(snapshot);
        await SetAsync("config/greeter/Greeting", "Oops");
        await SetAsync("config/web/Audience", "nobody");
        await ExpectAsync("Oops, nobody!");

        await Operator.Snapshot.Restore(new MemoryStream(snapshot.ToArray()));

        await ExpectAsync("Hi, world!");
        await SetAsync("config/web/Audience", "again");
        await ExpectAsync("Hi, again!");
        await ReplaceGreeterAsync("Hi, again!");
    }

    /// <summary>Shuts greeter down and starts it on another port, which web must then find.</summary>
    private async Task ReplaceGreeterAsync(string greeting)
    {
        Assert.Equal(0, await _greeter.TerminateAsync());
        await UntilAsync("greeter has left the catalog", async () => (await Operator.Catalog.Service("greeter")).Response.Length == 0);
        _greeter = Start("Greeter");
        await UntilAsync("greeter is healthy", async () => (await FindAsync("greeter")).Length == 1);
        await ExpectAsync(greeting);
    }

    private ServiceProcess Start(string name)
    {
        _processes.Add(new ServiceProcess($"{name}.dll", _cluster.GetEnvironment(name.ToLowerInvariant())));
        return _processes[^1];
    }

    private Task SetAsync(string key, string value) => Operator.KV.Put(new KVPair(key) { Value = Encoding.UTF8.GetBytes(value) });

    private async Task<ServiceEntry[]> FindAsync(string name) => (await Operator.Health.Service(name, "", passingOnly: true)).Response;

    private Task ExpectAsync(string greeting) => UntilAsync($"web responds \"{greeting}\"", async () =>
    {
        using HttpResponseMessage response = await _http.GetAsync("/");
        return await response.Content.ReadAsStringAsync() == greeting;
    });

    private Task UntilAsync(string what, Func<bool> condition) => UntilAsync(what, () => Task.FromResult(condition()));

    private async Task UntilAsync(string what, Func<Task<bool>> condition)
    {
        for (var watch = Stopwatch.StartNew(); !await condition(); await Task.Delay(100))
        {
            if (watch.Elapsed > TimeSpan.FromSeconds(60))
                Assert.Fail($"Timed out until {what}.\nweb:\n{_web.Log}\ngreeter:\n{_greeter.Log}\nagent:\n{_cluster.Client.Output}");
        }
    }
}

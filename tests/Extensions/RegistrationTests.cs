using System.Net;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;

namespace Consul.Fast.Extensions.Tests;

public sealed class RegistrationTests
{
    private const string WriteRules = "service \"web\" { policy = \"write\" }";

    [Fact]
    public async Task Instance_follows_the_health_checks_until_shutdown()
    {
        await using TestAgent agent = await TestAgents.StartAsync();
        HealthStatus status = HealthStatus.Healthy;
        WebApplicationBuilder builder = CreateBuilder(agent.Connect, configure: static options =>
        {
            options.Tags.Add("v2");
            options.Meta["stage"] = "canary";
            options.HealthCheckFilter = static check => check.Name != "ignored";
        });
        builder.Services.AddHealthChecks().AddCheck("database", () => new HealthCheckResult(status, "password=x"))
            .AddCheck("ignored", static () => HealthCheckResult.Unhealthy());
        await using WebApplication app = await builder.StartAsync();

        await WaitForCheckAsync(agent, "passing", "database: Healthy");
        JsonNode service = (await agent.GetAsync("health/service/web"))[0]!["Service"]!;
        Assert.Equal(
            ($"web-{Environment.MachineName}-{app.GetPort()}", "127.0.0.1", app.GetPort(), "v2", "canary"),
            ((string?)service["ID"], (string?)service["Address"], (int)service["Port"]!, (string?)service["Tags"]![0], (string?)service["Meta"]!["stage"]));
        status = HealthStatus.Degraded;
        await WaitForCheckAsync(agent, "warning");
        status = HealthStatus.Unhealthy;
        await WaitForCheckAsync(agent, "critical");

        await app.StopAsync();
        Assert.Empty((await agent.GetAsync("agent/services")).AsObject());
    }

    [Fact]
    public async Task Hanging_health_check_is_critical_and_does_not_delay_the_shutdown()
    {
        await using TestAgent agent = await TestAgents.StartAsync();
        WebApplicationBuilder builder = CreateBuilder(agent.Connect, configure: static options => options.Ttl = TimeSpan.FromMilliseconds(200));
        builder.Services.AddHealthChecks().AddAsyncCheck("hangs", static () => new TaskCompletionSource<HealthCheckResult>().Task);
        await using WebApplication app = await builder.StartAsync();

        await Until.True(async () => (await agent.GetAsync("agent/checks")).ToJsonString().Contains("timed out", StringComparison.Ordinal));
        await WaitForCheckAsync(agent, "critical");
        await app.StopAsync();
        Assert.Empty((await agent.GetAsync("agent/services")).AsObject());
    }

    [Fact]
    public async Task Check_expires_if_the_application_ends_without_a_shutdown()
    {
        await using TestAgent agent = await TestAgents.StartAsync();
        WebApplicationBuilder builder = CreateBuilder(agent.Connect, configure: static options => options.Ttl = TimeSpan.FromSeconds(1));
        await using (await builder.StartAsync()) await WaitForCheckAsync(agent, "passing");

        await WaitForCheckAsync(agent, "critical");
    }

    [Fact]
    public async Task Instance_is_registered_when_the_agent_appears_and_after_the_agent_lost_it()
    {
        await using TestAgent agent = await TestAgents.StartAsync(new() { Persistent = true });
        await agent.StopAsync();
        var log = new LogRecorder();
        await using WebApplication app = await CreateBuilder(agent.Connect, log, static options => options.Id = "web/1 ?").StartAsync();
        await log.WaitForAsync("Connection refused");

        await agent.RestartAsync();
        await log.WaitForAsync("Registered the service instance web/1 ?");
        await agent.PutAsync("agent/service/deregister/web/1%20%3F");
        await Until.True(() => log.Count("Registered") == 2);
        await WaitForCheckAsync(agent, "passing");

        await agent.StopAsync();
        await app.StopAsync();
        Assert.Equal(1, log.Count("Cannot deregister"));
    }

    [Fact]
    public async Task New_token_registers_again_so_that_the_catalog_follows()
    {
        await using TestAgent agent = await TestAgents.StartAsync(new() { EnableAcls = true });
        (string accessor, string secret) = await agent.CreateTokenAsync(WriteRules);
        var log = new LogRecorder();
        HealthStatus status = HealthStatus.Healthy;
        WebApplicationBuilder builder = CreateBuilder(options => (options.Address, options.Token) = (agent.Address.OriginalString, secret), log);
        builder.Services.AddHealthChecks().AddCheck("database", () => new HealthCheckResult(status));
        await using WebApplication app = await builder.StartAsync();
        await WaitForCheckAsync(agent, "passing");

        secret = (await agent.CreateTokenAsync(WriteRules)).Secret;
        app.Services.GetRequiredService<IOptionsMonitorCache<ConsulAgentOptions>>().Clear();
        await Until.True(() => log.Count("Registered") == 2);
        await agent.SendAsync(HttpMethod.Delete, $"acl/token/{accessor}");
        status = HealthStatus.Unhealthy;

        await WaitForCheckAsync(agent, "critical");
    }

    [Fact]
    public async Task Shutdown_deregisters_after_a_registration_in_flight_and_before_the_web_server_stops()
    {
        await using ScriptedAgent agent = await ScriptedAgent.StartAsync();
        WebApplicationBuilder builder = CreateBuilder(options => options.Address = agent.Address, configure: static options => options.Id = "one");
        builder.Services.AddSingleton<TimeProvider>(new FakeTimeProvider());
        await using WebApplication app = await builder.StartAsync(static app => app.MapGet("/", static () => "serving"));
        ScriptedAgent.Exchange registration = await agent.AcceptAsync();

        Task stopping = app.StopAsync();
        await registration.RespondAsync(200);
        await (await agent.AcceptAsync()).RespondAsync(200);
        ScriptedAgent.Exchange deregistration = await agent.AcceptAsync();

        Assert.Equal("PUT /v1/agent/service/deregister/one", deregistration.Target);
        using var http = new HttpClient();
        Assert.Equal("serving", await http.GetStringAsync(app.Urls.Single()));
        await deregistration.RespondAsync(200);
        await stopping;
    }

    [Fact]
    public async Task Unresponsive_agent_delays_the_shutdown_by_a_limited_time()
    {
        await using ScriptedAgent agent = await ScriptedAgent.StartAsync();
        var time = new FakeTimeProvider();
        var log = new LogRecorder();
        WebApplicationBuilder builder = CreateBuilder(options => options.Address = agent.Address, log);
        builder.Services.AddSingleton<TimeProvider>(time);
        await using WebApplication app = await builder.StartAsync();
        Assert.Equal("PUT /v1/agent/service/register", (await agent.AcceptAsync()).Target);

        Task stopping = app.StopAsync();
        time.Advance(ServiceRegistrar.DeregistrationTimeout);

        await stopping.WaitAsync(Until.Deadline / 2);
        Assert.Equal(1, log.Count("The agent did not respond in time"));
    }

    [Theory]
    [InlineData("192.0.2.1:8300", null, 1)]
    [InlineData("[2001:db8::1]:8300", null, 1)]
    [InlineData("127.0.0.1:8300", null, 0)]
    [InlineData("192.0.2.1:8300", "127.0.0.1", 0)]
    public async Task Loopback_listener_in_a_routable_cluster_causes_one_warning(string leader, string? address, int warnings)
    {
        (int lookups, int updates) = (0, 0);
        await using WebApplication agent = await WebApps.CreateBuilder().StartAsync(app =>
        {
            // The first lookup fails, and the second finds no leader.
            app.MapGet("/v1/status/leader", () => Interlocked.Increment(ref lookups) switch { 1 => "<", 2 => "\"\"", _ => $"\"{leader}\"" });
            app.MapPut("/v1/agent/{**rest}", () => Interlocked.Increment(ref updates));
        });
        var log = new LogRecorder();
        await using WebApplication web =
            await CreateBuilder(options => options.Address = agent.Urls.Single(), log, options => options.Address = address).StartAsync();

        const string Warning = "is registered at 127.0.0.1, which other hosts cannot reach";
        (int, int) expected = (address is null ? 3 : 0, warnings);
        await Until.True(() => (lookups, log.Count(Warning)) == expected);
        int before = updates;
        await Until.True(() => updates > before + 5);
        Assert.Equal(expected, (lookups, log.Count(Warning)));
    }

    [Fact]
    public async Task Interval_must_be_shorter_than_the_ttl()
    {
        WebApplicationBuilder builder = CreateBuilder(
            static options => options.Address = "unix:///unused", configure: static options => options.CheckInterval = options.Ttl);
        await using WebApplication app = builder.Build();

        await Assert.ThrowsAsync<OptionsValidationException>(() => app.StartAsync());
    }

    [Theory]
    [InlineData("http://[::]:80", null, null, 80)]
    [InlineData("http://0.0.0.0:80", null, null, 80)]
    [InlineData("https://localhost:443 http://localhost:80", null, "127.0.0.1", 80)]
    [InlineData("http://unix:/run/web.sock https://[::1]:443", null, "::1", 443)]
    [InlineData("http://127.0.0.1:80 http://127.0.0.2:81", 81, "127.0.0.2", 81)]
    [InlineData("http://127.0.0.1:80", 8080, null, 8080)]
    [InlineData("", null, null, 0)]
    public void Address_and_port_come_from_the_web_server(string urls, int? configuredPort, string? address, int port)
    {
        ServiceDefinition service = Define(urls, new() { Port = configuredPort });
        Assert.Equal((address, port), (service.Address, service.Port));
    }

    [Theory]
    [InlineData("https://localhost:443 http://localhost:80", "endpoint-http=80 endpoint-https=443")]
    [InlineData("http://127.0.0.2:80 https://[::]:443 https://[::]:444", "endpoint-http=80 endpoint-https=443")]
    [InlineData("http://127.0.0.2:80 https://127.0.0.3:443", "endpoint-http=80")]
    public void Metadata_has_the_port_of_each_scheme_at_the_address(string urls, string expected) =>
        Assert.Equal(expected, string.Join(' ', Define(urls, new()).Meta.Select(static pair => $"{pair.Key}={pair.Value}")));

    [Fact]
    public void Endpoint_that_is_named_after_its_scheme_is_the_default() =>
        Assert.Equal(80, ServiceDefinition.SelectListeners(new(), [new("http", null, 81, "Admin"), new("http", null, 80, "Http")])[0].Port);

    [Fact]
    public async Task Instances_with_one_port_stay_apart()
    {
        await using TestAgent agent = await TestAgents.StartAsync();
        IPAddress one = Loopback.PrivateAddress(), two = Loopback.PrivateAddress();
        await using WebApplication survivor = await StartAsync(one);
        await using (await StartAsync(two)) await Until.True(async () => await ListPassingAsync() is [_, _]);

        await Until.True(async () => await ListPassingAsync() is [var address] && address == one.ToString());
        Assert.Equal(2, (await agent.GetAsync("agent/services")).AsObject().Count);

        Task<WebApplication> StartAsync(IPAddress address) => CreateBuilder(
            agent.Connect, configure: static options => options.Ttl = TimeSpan.FromSeconds(1), endPoint: new(address, 8080)).StartAsync();

        async Task<string[]> ListPassingAsync() =>
            [.. (await agent.GetAsync("health/service/web?passing")).AsArray().Select(static each => (string)each!["Service"]!["Address"]!)];
    }

    private static ServiceDefinition Define(string urls, ConsulRegistrationOptions options) => ServiceDefinition.Create("web", options,
        ServiceDefinition.SelectListeners(options, urls.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Listener.Parse).OfType<Listener>()));

    private static WebApplicationBuilder CreateBuilder(
        Action<ConsulAgentOptions> connect, LogRecorder? log = null, Action<ConsulRegistrationOptions>? configure = null,
        IPEndPoint? endPoint = null)
    {
        WebApplicationBuilder builder = WebApps.CreateBuilder(log, endPoint: endPoint);
        builder.Services.AddConsulAgent(connect).AddConsulRegistration("web", options =>
        {
            options.CheckInterval = TimeSpan.FromMilliseconds(50);
            configure?.Invoke(options);
        });
        return builder;
    }

    private static Task WaitForCheckAsync(TestAgent agent, string status, string? output = null) => Until.True(
        async () => (await agent.GetAsync("health/checks/web")).AsArray() is [{ } check]
            && (string?)check["Status"] == status && (output is null || (string?)check["Output"] == output),
        $"a {status} check in the catalog");
}

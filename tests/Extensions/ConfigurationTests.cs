using System.Collections.Concurrent;
using System.Net;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Primitives;

namespace Consul.Fast.Extensions.Tests;

public sealed class ConfigurationTests
{
    private const string ReadRules = "key_prefix \"app/\" { policy = \"read\" }";

    [Fact]
    public async Task Keys_under_the_prefix_are_settings()
    {
        await using TestAgent agent = await TestAgents.StartAsync();
        foreach (string key in new[] { "app/Shop/Color", "app/Shop/", "apple/Other", "app/a%20b%3F" }) await agent.PutAsync($"kv/{key}", "grün");
        await agent.PutAsync("kv/app/Empty");
        await agent.PutAsync("kv/app/Shop/COLOR", "loses");

        using ConfigurationManager configuration = Load(agent, new LogRecorder());

        Assert.Equal("a b?=grün Empty= Shop:Color=grün", Describe(configuration), ignoreCase: true);
        Assert.Equal("grün", configuration["shop:color"]);
    }

    [Fact]
    public async Task Transaction_is_one_reload()
    {
        await using TestAgent agent = await TestAgents.StartAsync();
        await agent.PutAsync("kv/app/Old", "0");
        using ConfigurationManager configuration = Load(agent, new LogRecorder());
        ConcurrentQueue<string> reloads = RecordReloads(configuration);

        await agent.PutAsync("txn", new[] { Operation("set", "app/A", "1"), Operation("delete", "app/Old", ""), Operation("set", "app/B", "2") });
        await agent.PutAsync("kv/app/A?flags=7", "1");
        await agent.PutAsync("kv/app/A", "3");

        await Until.True(() => reloads.Count >= 2);
        Assert.Equal(["A=1 B=2", "A=3 B=2"], reloads);

        static object Operation(string verb, string key, string value) => new { KV = new { Verb = verb, Key = key, Value = Encoding.UTF8.GetBytes(value) } };
    }

    [Fact]
    public async Task Settings_outlast_a_restart_and_follow_a_restore()
    {
        await using TestAgent agent = await TestAgents.StartAsync(new() { Persistent = true });
        await agent.PutAsync("kv/app/A", "1");
        byte[] snapshot = await agent.SendAsync(HttpMethod.Get, "snapshot");
        var log = new LogRecorder();
        using ConfigurationManager configuration = Load(agent, log);
        ConcurrentQueue<string> reloads = RecordReloads(configuration);

        await agent.StopAsync();
        await log.WaitForAsync("Connection refused");
        Assert.Equal("A=1", Describe(configuration));
        await agent.RestartAsync();
        await agent.PutAsync("kv/app/B", "2");
        await Until.True(() => reloads.Count == 1);
        await agent.PutAsync("snapshot", snapshot);
        await Until.True(() => reloads.Count == 2);
        await agent.PutAsync("kv/app/A", "3");
        await Until.True(() => reloads.Count == 3);

        Assert.Equal(["A=1 B=2", "A=1", "A=3"], reloads);
        await log.WaitForAsync("Following the keys under \"app/\" again");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Revoked_token_keeps_the_settings_until_it_is_replaced(bool usesFile)
    {
        await using TestAgent agent = await TestAgents.StartAsync(new() { EnableAcls = true });
        await agent.PutAsync("kv/app/A", "1");
        (string accessor, string secret) = await agent.CreateTokenAsync(ReadRules);
        var options = new ConsulAgentOptions { Address = agent.Address.OriginalString, TokenFile = usesFile ? Path.GetTempFileName() : null };
        try
        {
            SetToken(secret);
            var log = new LogRecorder();
            using ConfigurationManager configuration = Load(agent, log, source => source.Agent = options);

            await agent.SendAsync(HttpMethod.Delete, $"acl/token/{accessor}");
            await log.WaitForAsync("status 403: ACL not found");
            await agent.PutAsync("kv/app/A", "2");
            if (usesFile)
            {
                SetToken("");
                await log.WaitForAsync("is empty");
            }

            Assert.Equal("A=1", Describe(configuration));
            SetToken((await agent.CreateTokenAsync(ReadRules)).Secret);

            await Until.True(() => configuration["A"] == "2");
            Assert.DoesNotContain(secret, log.Text, StringComparison.Ordinal);
        }
        finally
        {
            if (usesFile) File.Delete(options.TokenFile!);
        }

        void SetToken(string token)
        {
            if (usesFile) File.WriteAllText(options.TokenFile!, token + "\n");
            else options.Token = token;
        }
    }

    [Fact]
    public async Task Rejected_token_fails_the_start_without_waiting()
    {
        await using TestAgent agent = await TestAgents.StartAsync(new() { EnableAcls = true });

        var error = Assert.Throws<ConsulAgentException>(() => Load(agent, new LogRecorder(), static source =>
            (source.Agent.Token, source.TimeProvider) = ("unknown-secret", new FakeTimeProvider())));

        Assert.Equal(HttpStatusCode.Forbidden, error.StatusCode);
        Assert.Contains("ACL not found", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("unknown-secret", error.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Optional_source_loads_later_and_logs_to_the_host()
    {
        await using TestAgent agent = await TestAgents.StartAsync(new() { Persistent = true });
        await agent.PutAsync("kv/app/Shop/Color", "blue");
        await agent.StopAsync();
        var log = new LogRecorder();
        Assert.Throws<ConsulAgentException>(() => Load(agent, new LogRecorder(), static source => source.Agent.Timeout = TimeSpan.FromMilliseconds(50)));
        WebApplicationBuilder builder = WebApps.CreateBuilder(log);
        var options = new ConsulAgentOptions { Address = agent.Address.OriginalString, Timeout = TimeSpan.FromMilliseconds(500) };
        builder.Configuration.AddConsulKv("app", source => (source.Agent, source.Optional) = (options, true));
        builder.Services.AddConsulAgent(agent.Connect).Configure<Shop>(builder.Configuration.GetSection("Shop"));
        await using WebApplication app = await builder.StartAsync();
        var shop = app.Services.GetRequiredService<IOptionsMonitor<Shop>>();

        await log.WaitForAsync("Connection refused");
        Assert.Null(shop.CurrentValue.Color);
        options.Timeout = Until.Deadline;
        await agent.RestartAsync();

        await Until.True(() => shop.CurrentValue.Color == "blue");
    }

    [Fact]
    public async Task Optional_source_does_not_wait_for_a_missing_agent()
    {
        await using TestAgent agent = await TestAgents.StartAsync(new() { Persistent = true });
        await agent.StopAsync();
        var log = new LogRecorder();

        using ConfigurationManager configuration = await Task.Run(
            () => Load(agent, log, static source => (source.Optional, source.TimeProvider) = (true, new FakeTimeProvider()))).WaitAsync(Until.Deadline);

        Assert.Equal(1, log.Count("Connection refused"));
    }

    [Fact]
    public async Task Source_without_readable_keys_warns_or_fails()
    {
        await using TestAgent agent = await TestAgents.StartAsync(new() { EnableAcls = true });
        await agent.PutAsync("kv/app/A", "1");
        var log = new LogRecorder();

        using ConfigurationManager configuration = Load(agent, log, static source => source.Agent.Token = null);
        var error = Assert.Throws<ConsulAgentException>(() => Load(agent, log, static source => (source.Agent.Token, source.FailIfEmpty) = (null, true)));

        Assert.StartsWith("There are no keys under \"app/\" that the token may read. No token is configured.", error.Message, StringComparison.Ordinal);
        Assert.Equal($"Warning: Starting without settings. {error.Message} ", log.Text);
    }

    [Fact]
    public async Task Json_is_expanded_on_request_and_outlasts_an_invalid_version()
    {
        await using TestAgent agent = await TestAgents.StartAsync();
        await agent.PutAsync("kv/app", "\uFEFF" + """{"Shop":{"Color":"blue","Sizes":[1,2]}, /* comment */ "A":"json"}""");
        await agent.PutAsync("kv/app/A", "\uFEFFkey");
        await agent.PutAsync("kv/app/Db", """{"Port":5432}""");
        await agent.PutAsync("kv/apple", """{"Other":1}""");
        var log = new LogRecorder();
        using ConfigurationManager plain = Load(agent, log), expanded = Load(agent, log, static source => source.ExpandJson = true);
        Assert.Equal("""A=key Db={"Port":5432}""", Describe(plain));
        Assert.Equal("A=key Db:Port=5432 Shop:Color=blue Shop:Sizes:0=1 Shop:Sizes:1=2", Describe(expanded));

        await agent.PutAsync("kv/app/Db", """{"Port":""");
        await agent.PutAsync("kv/app", """{"Shop":{"Color":"red"}}""");

        await Until.True(() => Describe(expanded) == "A=key Db:Port=5432 Shop:Color=red");
        Assert.Equal(1, log.Count("The key app/Db is not valid JSON"));
        var error = Assert.Throws<ConsulAgentException>(() => Load(agent, log, static source => source.ExpandJson = true));
        Assert.StartsWith("The key app/Db is not valid JSON", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Json_array_binds_as_a_list_and_other_brackets_stay_text()
    {
        await using TestAgent agent = await TestAgents.StartAsync();
        await agent.PutAsync("kv/app/Hosts", """["a","b"]""");
        await agent.PutAsync("kv/app/Shop/Routes", """ [{"Port":1}] // comment""");
        await agent.PutAsync("kv/app/Format", "[{Level}] {Message}");
        await agent.PutAsync("kv/app/Folder/", "[1]");
        var log = new LogRecorder();
        using ConfigurationManager settings = Load(agent, log, static source => source.ExpandJson = true);
        Assert.Equal(["a", "b"], settings.GetSection("Hosts").Get<List<string>>());
        Assert.Equal(("""["a","b"]""", "1", "[{Level}] {Message}"), (settings["Hosts"], settings["Shop:Routes:0:Port"], settings["Format"]));
        Assert.False(settings.GetSection("Folder").Exists());

        await agent.PutAsync("kv/app/Hosts", """["c",""");
        await agent.PutAsync("kv/app/Format", "[::1]:80");
        await Until.True(() => settings["Format"] == "[::1]:80");
        Assert.Equal(("b", 1), (settings["Hosts:1"], log.Count("is not valid JSON")));

        await agent.PutAsync("kv/app/Hosts", "[]");
        await Until.True(() => settings.GetSection("Hosts").Get<string[]>() is null or []);
    }

    [Fact]
    public async Task Application_with_its_own_Consul_section_starts()
    {
        await using TestAgent agent = await TestAgents.StartAsync();
        LogRecorder sourceLog = new(), hostLog = new();
        WebApplicationBuilder builder = WebApps.CreateBuilder(hostLog);
        builder.Configuration.AddInMemoryCollection([new("CONSUL_HTTP_ADDR", agent.Address.OriginalString), new("Consul:Timeout", "30")]);
        builder.Configuration.AddConsulKv("app/", source => source.LoggerFactory = sourceLog);
        builder.Services.AddConsulRegistration("web");
        await using WebApplication app = await builder.StartAsync();

        await hostLog.WaitForAsync("Registered the service instance");
        Assert.All([sourceLog, hostLog], static log => Assert.Equal(1, log.Count("Ignoring the setting Consul:Timeout")));
    }

    [Fact]
    public async Task Agent_comes_from_the_configuration_but_never_from_its_own_keys()
    {
        await using TestAgent agent = await TestAgents.StartAsync(new() { EnableAcls = true });
        await agent.PutAsync("kv/app/CONSUL_HTTP_ADDR", "unix:///elsewhere");
        WebApplicationBuilder builder = WebApps.CreateBuilder();
        builder.Configuration.AddInMemoryCollection([new("Consul:Address", agent.Address.OriginalString), new("Consul:Token", agent.Token)]);
        builder.Configuration.AddConsulKv("app/");
        builder.Services.AddConsulAgent();
        await using WebApplication app = await builder.StartAsync();

        await app.Services.GetRequiredService<ConsulKvClient>().PutAsync("app/A", "1"u8.ToArray());

        await Until.True(() => app.Configuration["A"] == "1");
    }

    [Fact]
    public async Task Failing_callback_does_not_end_the_stream()
    {
        await using TestAgent agent = await TestAgents.StartAsync();
        var log = new LogRecorder();
        using ConfigurationManager configuration = Load(agent, log);
        ChangeToken.OnChange(((IConfiguration)configuration).GetReloadToken, static () => throw new FormatException("invalid setting"));

        await agent.PutAsync("kv/app/A", "1");
        await log.WaitForAsync("invalid setting");
        await agent.PutAsync("kv/app/A", "2");

        await Until.True(() => configuration["A"] == "2");
        Assert.Equal(0, log.Count("Cannot follow"));
    }

    internal static string Describe(IConfiguration configuration) => string.Join(' ', configuration.AsEnumerable()
        .Where(static pair => pair.Value is not null).Select(static pair => $"{pair.Key}={pair.Value}").Order(StringComparer.OrdinalIgnoreCase));

    private static ConfigurationManager Load(TestAgent agent, LogRecorder log, Action<ConsulKvConfigurationSource>? configure = null)
    {
        var configuration = new ConfigurationManager();
        configuration.AddConsulKv("app", source =>
        {
            agent.Connect(source.Agent);
            source.LoggerFactory = log;
            configure?.Invoke(source);
        });
        return configuration;
    }

    private static ConcurrentQueue<string> RecordReloads(IConfiguration configuration)
    {
        var reloads = new ConcurrentQueue<string>();
        ChangeToken.OnChange(configuration.GetReloadToken, () => reloads.Enqueue(Describe(configuration)));
        return reloads;
    }

    public sealed class Shop
    {
        public string? Color { get; set; }
    }
}

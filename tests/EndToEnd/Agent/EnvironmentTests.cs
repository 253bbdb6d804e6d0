using System.Text.Json.Nodes;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests an agent that is configured by environment variables.</summary>
[Trait("Platform", "uses child processes")]
public sealed class EnvironmentTests
{
    private const string GossipKey = "cg8StVXbQJ0gPvMd9o7yrg==";

    [Fact]
    public async Task Checks_and_watch_handlers_inherit_all_variables_but_the_secret_settings()
    {
        string folder = Leftovers.NewFolder("environment");
        using Agent agent = await Agent.StartAsync(new AgentOptions
        {
            Flags =
            [
                "-enable-local-script-checks", $$"""-set=check={"name":"a","interval":"1s","args":{{Save("check")}}}""",
                $$"""-set=watches=[{"type":"nodes","args":{{Save("watch")}}}]""",
            ],
            Environment = new()
            {
                ["CONSUL_FAST_ENCRYPT"] = GossipKey,
                ["CONSUL_FAST_HCL"] = "acl_token = \"s3cret\"",
                ["CONSUL_INTRO_TOKEN"] = "s3cret",
                ["CONSUL_FAST_ACL_TOKEN_TTL"] = "9s",
                ["CONSUL_HTTP_TOKEN"] = "for-scripts",
            },
        });

        foreach (string file in (string[])[$"{folder}/check", $"{folder}/watch"])
        {
            await Until.True(() => File.Exists(file), () => agent.Output.Text);
            string[] names = [.. (await File.ReadAllLinesAsync(file)).Select(static line => line.Split('=')[0])];
            Assert.Empty(names.Intersect(["CONSUL_FAST_ENCRYPT", "CONSUL_FAST_HCL", "CONSUL_INTRO_TOKEN"]));
            Assert.Contains("CONSUL_FAST_ACL_TOKEN_TTL", names);
            Assert.Contains("CONSUL_HTTP_TOKEN", names);
        }

        // A reload that had lost the withheld variables would report the gossip key as changed.
        (await agent.Api.Put("/v1/agent/reload")).Expect(200);
        Assert.DoesNotContain("wait_for_restart", (await agent.Api.Get("/v1/agent/self")).Text, StringComparison.Ordinal);

        string Save(string name) => $"""["sh","-c","cd {folder}; env | grep ^CONSUL_ > {name}.new; mv {name}.new {name}"]""";
    }

    [Fact]
    public async Task Reload_reads_a_value_file_again_and_doctor_names_an_ignored_variable()
    {
        string file = Path.Combine(Leftovers.NewFolder("environment"), "meta");
        await File.WriteAllTextAsync(file, "rack:r1\n");
        using Agent agent = await Agent.StartAsync(new AgentOptions
        {
            Config = "{}",
            Environment = new() { ["CONSUL_FAST_NODE_META_FILE"] = file, ["CONSUL_FAST_RETRY_JION"] = "127.0.0.1" },
        });
        CommandResult doctor = await agent.Run("doctor", "-only=settings");
        Assert.Contains("ignores the environment variable CONSUL_FAST_RETRY_JION", doctor.Out, StringComparison.Ordinal);

        await File.WriteAllTextAsync(file, "rack:r2\n");
        await File.WriteAllTextAsync(agent.ConfigFile, """{"node_meta":{"rack":"r3"}}""");
        (await agent.Api.Put("/v1/agent/reload")).Expect(200);
        await Until.True(() => agent.Output.Contains("CONSUL_FAST_NODE_META_FILE overrides it"), () => agent.Output.Text);
        File.Delete(file);
        (await agent.Api.Put("/v1/agent/reload")).Expect(500);

        AgentResponse self = await agent.Api.Get("/v1/agent/self");
        Assert.Equal("r2", self.Json.GetProperty("Meta").GetProperty("rack").GetString());
        Assert.DoesNotContain(GossipKey, self.Text + doctor.Out + agent.Output.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Print_config_has_a_JSON_form()
    {
        CommandResult result = await CommandResult.Create(
            ["agent", "-dev", "-print-config", "-format=json", "-set", "ports.http=2"],
            new() { ["CONSUL_FAST_PORTS_HTTP"] = "1", ["CONSUL_INTRO_TOKEN"] = "s3cret" });
        const string Expected = """
            [{"Key":"auto_config.intro_token","Value":"<hidden>","Source":"environment variable CONSUL_INTRO_TOKEN","Overrides":[]},
             {"Key":"ports.http","Value":2,"Source":"flag -set ports.http",
              "Overrides":[{"Value":1,"Source":"environment variable CONSUL_FAST_PORTS_HTTP"}]}]
            """;
        Assert.Equal(JsonNode.Parse(Expected)!.ToJsonString(), JsonNode.Parse(result.Out)!.ToJsonString());
    }
}

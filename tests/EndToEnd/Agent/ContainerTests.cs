using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>The agent in a container. <c>.ci/images</c> tests the images' layout and volumes.</summary>
[Trait("Platform", "uses child processes")]
public sealed class ContainerTests
{
    /// <summary>Creates an orphan, and waits until not even its zombie exists.</summary>
    private const string AwaitReaping =
        "orphan=$(sleep 0.2 >/dev/null & echo $!); while [ -e /proc/$orphan ]; do sleep 0.1; done; echo reaped";

    /// <summary>Standard input is a terminal, as with <c>docker run -t</c>, because the runtime then tries to reap children too.</summary>
    private static readonly string[] s_asProcess1 =
        ["unshare", "--pid", "--mount-proc", "--kill-child", "sh", "-c", "exec \"$@\" <>/dev/ptmx", "sh"];

    [RootFact]
    public async Task Process_1_reaps_orphans_and_reports_the_exit_codes_of_checks()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Wrapper = s_asProcess1, Flags = ["-enable-script-checks"] });

        Assert.Equal("passing", await RunCheckAsync(agent, "waits", AwaitReaping));
        // This script has exited while its background job holds the output open.
        Assert.Equal("warning", await RunCheckAsync(agent, "exits", $"({AwaitReaping}) & exit 1"));
    }

    [RootFact]
    public async Task Checks_do_not_inherit_a_local_configuration_with_secrets()
    {
        const string Config = """{"enable_script_checks": true, "acl": {"tokens": {"agent": "secret"}}}""";
        using Agent agent = await Agent.StartAsync(new AgentOptions
        {
            Wrapper = s_asProcess1,
            Environment = { ["CONSUL_FAST_IMAGE"] = "standard", ["CONSUL_LOCAL_CONFIG"] = Config },
        });

        Assert.Equal("passing", await RunCheckAsync(agent, "inherits", "printenv CONSUL_FAST_IMAGE && ! printenv CONSUL_LOCAL_CONFIG"));
    }

    /// <summary>Returns the first status of a script, which must print something.</summary>
    private static async Task<string?> RunCheckAsync(Agent agent, string name, string script)
    {
        await agent.Api.Put(
            "/v1/agent/check/register", $$"""{"Name": "{{name}}", "Args": ["sh", "-c", "{{script}}"], "Interval": "1s"}""");
        JsonElement check = default;
        await Until.True(async () =>
        {
            check = (await agent.Api.Get("/v1/agent/checks")).Json.GetProperty(name);
            return check.GetProperty("Output").GetString() is { Length: > 0 };
        });
        return check.GetProperty("Status").GetString();
    }
}

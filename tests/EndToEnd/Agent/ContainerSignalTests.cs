using System.Globalization;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

[Trait("LinuxOnly", "needs sigwaitinfo")]
public sealed class ContainerSignalTests
{
    /// <summary>Both process 1 and its child have the binary's name, so <c>kill $(pidof consul-fast)</c> signals both.</summary>
    [RootFact]
    public async Task Signal_to_both_processes_does_not_abort_the_leave()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions
        {
            Wrapper = ["unshare", "--pid", "--mount-proc", "--kill-child"],
            Config = """{"leave_on_terminate":true,"performance":{"leave_drain_time":"500ms"}}""",
        });
        await Cluster.Running(agent);
        int init = await FindChildAsync(agent.ProcessId), child = await FindChildAsync(init);

        Signal.Send(child, Signal.Terminate);
        // The kernel would merge two pending signals.
        await Until.True(async () => (await File.ReadAllLinesAsync($"/proc/{child}/status")).Contains("ShdPnd:\t0000000000000000"));
        Signal.Send(init, Signal.Terminate);

        Assert.Equal(0, await agent.WaitForExit());
    }

    private static async Task<int> FindChildAsync(int parent) =>
        int.Parse(await File.ReadAllTextAsync($"/proc/{parent}/task/{parent}/children"), CultureInfo.InvariantCulture);
}

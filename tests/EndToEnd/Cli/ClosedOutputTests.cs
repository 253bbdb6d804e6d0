using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Service managers and scripts may start the agent with its standard streams closed.</summary>
[Trait("Platform", "uses signals")]
public sealed class ClosedOutputTests
{
    [Fact]
    [Trait("LinuxOnly", "needs access to the standard descriptors")]
    public async Task Agent_with_closed_standard_streams_runs_and_writes_to_dev_null()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Wrapper = ["sh", "-c", "exec \"$0\" \"$@\" <&- >&- 2>&-"] });
        (await agent.Api.Put("/v1/kv/a", "b")).Expect(200);
        // In a JIT build, the runtime has already reused these descriptors before Main runs.
        for (int stream = 0; stream <= 2 && ProgramFile.IsPublished; stream++)
        {
            Assert.Equal("/dev/null", new FileInfo($"/proc/{agent.ProcessId}/fd/{stream}").LinkTarget);
        }

        agent.Send(Signal.Terminate);
        await agent.WaitForExit();
    }
}

using System.Diagnostics;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

[Trait("Platform", "uses files")]
public sealed class PlatformSelectionTests
{
    private const string Variable = "CONSUL_FAST_PLATFORM";

    [Fact]
    public async Task Unknown_platform_is_an_error()
    {
        var start = new ProcessStartInfo(ProgramFile.FullPath, "version") { RedirectStandardError = true };
        start.Environment[Variable] = "plan9";
        using Process process = Process.Start(start)!;

        string error = await process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync().WaitAsync(Until.Deadline);

        Assert.Equal((1, $"{Variable}: unknown platform \"plan9\": use \"linux\" or \"portable\"\n"), (process.ExitCode, error));
    }

    [Fact]
    public async Task Portable_agent_describes_its_host()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Environment = { [Variable] = "portable" } });

        var host = (await agent.Api.Get("/v1/agent/host")).Json;

        Assert.Equal("null", host.GetProperty("Errors").GetRawText());
        Assert.True(host.GetProperty("Memory").GetProperty("total").GetInt64() > 0);
        Assert.True(host.GetProperty("Disk").GetProperty("total").GetInt64() > 0);
        // Only the Linux platform counts inodes.
        Assert.Equal(0, host.GetProperty("Disk").GetProperty("inodesTotal").GetInt64());
        Assert.DoesNotContain(Variable, agent.Output.Text, StringComparison.Ordinal);
    }
}

namespace Consul.Fast.Daemon.Tests.Cli;

public sealed class MonitorCommandTests
{
    private const string Ended = "\nRemote side ended the monitor! This usually means that the\nremote side has exited or crashed.\n";

    [Theory]
    [InlineData("one\n\ntwo\n", "one\n\ntwo\n")]
    [InlineData("one\ncut", "one\ncut\n")]
    public async Task Lines_are_printed_verbatim_until_the_stream_ends(string sent, string shown)
    {
        using StubAgent agent = new StubAgent().Respond("GET /v1/agent/monitor?logjson=true&loglevel=debug", sent);
        Assert.Equal(new CliRun(1, shown + Ended, ""), await agent.Run("monitor", "-log-level=debug", "-log-json"));
    }

    [Theory]
    [InlineData("loglevel=zz", "", "monitor")]
    [InlineData("logjson=true&loglevel=zz", "-log-json", "JSON monitor")]
    public async Task Agent_error_is_printed(string query, string flag, string what)
    {
        using StubAgent agent = new StubAgent().Respond("GET /v1/agent/monitor?" + query, "Bad request: Unknown log level: zz", 400);
        string[] flags = flag.Length == 0 ? [] : [flag];
        string error = $"Error starting {what}: Unexpected response code: 400 (Bad request: Unknown log level: zz)\n";
        Assert.Equal(new CliRun(1, "", error), await agent.Run(["monitor", "-log-level=zz", .. flags]));
    }
}

using Consul.Fast.Daemon.Checks;

namespace Consul.Fast.Daemon.Tests.Checks;

public sealed class ProcessEndTests
{
    [Theory]
    [InlineData("exit 3", 3, "exit status 3")]
    [InlineData("kill -9 $$", -1, "signal: killed")]
    [InlineData("kill -34 $$", -1, "signal: signal 34")]
    public async Task Exit_status_or_signal_is_reported(string script, int code, string text)
    {
        OwnProcess? process = OwnProcess.Start(new ProcessLaunch(["/bin/sh", "-c", script]), out string error);
        Assert.Equal("", error);
        ProcessEnd end = await process!.WaitAsync();
        Assert.Equal((code, text), (end.Code, end.ToString()));
        Assert.Null(process.Signal(9));
    }
}

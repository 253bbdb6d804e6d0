using System.Text;
using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Agent.Execution;
using Consul.Fast.Daemon.Checks;
using Consul.Fast.Daemon.Tests.Pools;
using Consul.Fast.Gossip.Wire;

namespace Consul.Fast.Daemon.Tests.Agent.Execution;

public sealed class RemoteExecutionTests : IAsyncDisposable
{
    private readonly ScriptLauncher _scripts = new();
    private readonly LogLines _log = new();
    private readonly StoredKeys _keys = new("s") { LeaderOnly = true };
    private readonly RemoteExecution _execution;

    public RemoteExecutionTests() => _execution = new RemoteExecution("dc1", "n1", _keys.Calls, new TokenStore(), _scripts, _log);

    public async ValueTask DisposeAsync()
    {
        await _execution.DisposeAsync();
        _scripts.Dispose();
    }

    [Theory]
    [InlineData("""{"Command":"echo out; echo err >&2; exit 3","Wait":2000000000}""", "out\nerr\n", "3")]
    [InlineData("""{"Args":["echo","a  b"],"Wait":2000000000}""", "a  b\n", "0")]
    [InlineData("""{"Script":"IyEvYmluL3NoCmVjaG8gJDAgfCBjdXQgLWMgMS01CmV4aXQgNA==","Wait":2000000000}""", "/tmp/\n", "4")]
    [InlineData("""{"Command":"kill -9 $$","Wait":2000000000}""", null, "-1")]
    [InlineData("""{"Args":["no-such-program"],"Wait":2000000000}""", null, "255")]
    public async Task Job_is_acknowledged_executed_and_reported(string job, string? output, string code)
    {
        _keys["p/s/job"] = job;
        Fire("""{"Prefix":"p","Session":"s"}""");
        await Until.True(() => _keys.Written.Any(static written => written.Key == "p/s/n1/exit"), "an exit code");
        (string, string)[] expected = output is null ? [] : [("p/s/n1/out/00000", output)];
        Assert.Equal([("p/s/n1/ack", ""), .. expected, ("p/s/n1/exit", code)], _keys.Written);
    }

    [Theory]
    [InlineData("{", "Error: failed to decode remote exec event: error=\"unexpected EOF\"")]
    [InlineData("""{"Prefix":"p","Session":"other"}""", "Debug: remote exec aborted, job spec missing")]
    [InlineData("""{"Prefix":"broken","Session":"s"}""", "Error: failed to decode remote exec spec: error=EOF")]
    public async Task Invalid_or_missing_job_is_logged(string order, string line)
    {
        _keys["broken/s/job"] = "";
        Fire(order);
        await Until.True(() => _log.Lines.Any(logged => logged.Replace("\"", "") == line.Replace("\"", "")), line);
        Assert.Empty(_keys.Written);
    }

    [Fact]
    public async Task Agent_shutdown_kills_the_command_and_its_children()
    {
        string mark = Path.Combine(Path.GetTempPath(), Guid.NewGuid().ToString());
        _keys["p/s/job"] = $$"""{"Command":"sleep 300 & echo $! $$ > {{mark}}.new; mv {{mark}}.new {{mark}}; wait","Wait":20000000}""";
        Fire("""{"Prefix":"p","Session":"s"}""");
        await Until.True(() => File.Exists(mark), "the command runs");
        await Until.True(() => _keys.Written.Contains(("p/s/n1/out/00001", "")), "signs of life");
        string[] running = (await File.ReadAllTextAsync(mark)).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        await _execution.DisposeAsync();
        await Until.True(() => !running.Any(IsRunning), "the command and its child end");
        File.Delete(mark);
        Assert.DoesNotContain(_keys.Written, static written => written.Key == "p/s/n1/exit");
    }

    [Fact]
    public async Task Command_keeps_running_after_the_session_ends()
    {
        string mark = Path.Combine(Path.GetTempPath(), Guid.NewGuid().ToString());
        _keys["p/s/job"] = $$"""{"Command":"while [ ! -e {{mark}} ]; do sleep 0.01; done; head -c 200000 /dev/zero; rm {{mark}}","Wait":20000000}""";
        Fire("""{"Prefix":"p","Session":"s"}""");
        await Until.True(() => _keys.Written.Count > 1, "a sign of life");
        _keys.Open = false;
        await Until.True(() => _log.Lines.Any(static line => line.Contains("failed to write exit code")), "the end of the session");
        await File.WriteAllTextAsync(mark, "");
        await Until.True(() => !File.Exists(mark), "the command ends by itself");
    }

    private void Fire(string order) => _execution.Take(new ConsulEventPayload("id", "_rexec", Encoding.UTF8.GetBytes(order)));

    private static bool IsRunning(string pid)
    {
        try
        {
            return !File.ReadAllText($"/proc/{pid}/stat").Contains(") Z ", StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false;
        }
    }
}

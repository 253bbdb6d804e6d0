using System.Diagnostics;
using System.Text.Json;
using Consul.Fast.Daemon.Agent;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Agent;

/// <summary>Tests that a TTL check's file is current whenever an update has been acknowledged, which is what survives a crash.</summary>
public sealed class TtlPersistenceTests : IAsyncDisposable
{
    private const string CheckId = "service:web";

    private readonly AgentHarness _agent = new();

    public TtlPersistenceTests() => Register();

    private string Folder => Path.Combine(_agent.DataDirectory, "checks", "state");

    public ValueTask DisposeAsync() => _agent.DisposeAsync();

    [Fact]
    public async Task File_has_each_acknowledged_result_and_its_expiry()
    {
        string[] statuses = [CheckStatus.Passing, CheckStatus.Passing, CheckStatus.Warning, CheckStatus.Critical];
        string[] outputs = ["", "one", "one", "two", new('a', 600), new('b', 600)];
        var random = new Random(3);
        for (int i = 0; i < 300; i++)
        {
            (string status, string output) = (statuses[random.Next(statuses.Length)], outputs[random.Next(outputs.Length)]);
            for (int repeat = 0; repeat < 2; repeat++)
            {
                _agent.Time.Advance(TimeSpan.FromMilliseconds(random.Next(700)));
                Assert.Null(await _agent.Agent.UpdateTtlAsync(CheckId, status, output));
                Assert.Equal((status, output, _agent.Time.GetUtcNow().ToUnixTimeSeconds() + 60), ReadFile());
            }
        }
    }

    [Fact]
    public async Task Result_that_returns_while_other_writes_are_queued_is_written_again()
    {
        for (int i = 0; i < 50; i++)
        {
            Assert.Null(await PassAsync());
            Task<string?> failing = _agent.Agent.UpdateTtlAsync(CheckId, CheckStatus.Critical, "");
            Task<string?> passing = PassAsync();
            Assert.Null(await PassAsync());
            Assert.Equal(CheckStatus.Passing, ReadFile().Status);
            Assert.All(await Task.WhenAll(failing, passing), Assert.Null);
        }
    }

    [Fact]
    public async Task Heartbeat_that_changes_nothing_is_not_written()
    {
        Assert.Null(await PassAsync());
        string file = Assert.Single(Directory.GetFiles(Folder));
        File.SetLastWriteTimeUtc(file, DateTime.UnixEpoch);
        Assert.Null(await PassAsync());
        Assert.Equal(DateTime.UnixEpoch, File.GetLastWriteTimeUtc(file));
    }

    [Fact]
    public async Task Failed_write_is_reported_and_retried_by_the_next_heartbeat()
    {
        await File.WriteAllTextAsync(Folder, "");
        Assert.StartsWith("failed persisting state", await PassAsync(), StringComparison.Ordinal);
        Assert.StartsWith("failed persisting state", await PassAsync(), StringComparison.Ordinal);
        File.Delete(Folder);
        Assert.Null(await PassAsync());
        Assert.Equal(CheckStatus.Passing, ReadFile().Status);
    }

    [Fact]
    public async Task Failure_that_cannot_be_written_takes_effect_and_is_stored_later()
    {
        await File.WriteAllTextAsync(Folder, "");
        Assert.NotNull(await _agent.Agent.UpdateTtlAsync(CheckId, CheckStatus.Critical, "draining"));
        Assert.Equal("draining", _agent.Check(CheckId).Output);
        File.Delete(Folder);
        await _agent.Agent.RetryWritesAsync();
        Assert.Equal("draining", ReadFile().Output);
    }

    [Fact]
    public async Task Stalled_disk_does_not_expire_a_check_whose_application_waits_for_each_response()
    {
        Assert.Null(await PassAsync());
        string file = Assert.Single(Directory.GetFiles(Folder));
        File.Delete(file);
        // Opening a pipe for writing blocks until it has a reader.
        using (Process make = Process.Start("mkfifo", [file + ".tmp"])) await make.WaitForExitAsync();
        for (int i = 0; i < 4; i++)
        {
            _agent.Time.Advance(TimeSpan.FromSeconds(30));
            Task<string?> update = PassAsync();
            _agent.Time.Advance(TimeSpan.FromSeconds(5));
            Assert.Equal(LocalAgent.SlowTtlWrite, await update.WaitAsync(Until.Deadline));
            Assert.Equal(CheckStatus.Passing, _agent.Check(CheckId).Status);
        }

        // A long output replaces the pipe instead of overwriting it.
        Task<string?> last = _agent.Agent.UpdateTtlAsync(CheckId, CheckStatus.Warning, new string('a', 600));
        using (Process read = Process.Start("cp", [file + ".tmp", Path.Combine(_agent.DataDirectory, "read")])) await read.WaitForExitAsync();
        Assert.Null(await last.WaitAsync(Until.Deadline));
    }

    [Fact]
    public async Task Check_that_is_registered_again_gets_its_file_again()
    {
        Assert.Null(await PassAsync());
        Assert.Null(_agent.Agent.RemoveService("web"));
        Register();
        Assert.Null(await PassAsync());
        Assert.Equal(CheckStatus.Passing, ReadFile().Status);
    }

    private void Register() =>
        Assert.Null(_agent.AddService(new ServiceDefinition { Name = "web", Checks = [new CheckType { TtlNs = GoDuration.Minute }] }));

    private Task<string?> PassAsync() => _agent.Agent.UpdateTtlAsync(CheckId, CheckStatus.Passing, "");

    private (string? Status, string? Output, long Expires) ReadFile()
    {
        using JsonDocument file = JsonDocument.Parse(File.ReadAllBytes(Assert.Single(Directory.GetFiles(Folder))));
        JsonElement root = file.RootElement;
        return (root.GetProperty("Status").GetString(), root.GetProperty("Output").GetString(), root.GetProperty("Expires").GetInt64());
    }
}

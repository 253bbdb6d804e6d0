using System.Text;
using Consul.Fast.Storage.State.Downgrade;

namespace Consul.Fast.Daemon.Tests.Server.History;

/// <summary>A server without ACLs for each test, whose clock starts at 2000-01-01T00:00:00Z and is advanced by the test.</summary>
public abstract class HistoryFixture : IAsyncLifetime
{
    protected const string Rule = "/v1/operator/kv-history/app/";

    private readonly SkewedTime _skewed;

    protected HistoryFixture() => _skewed = new SkewedTime(Time);

    protected FakeTimeProvider Time { get; } = new();

    private protected TestServer Server { get; private set; } = null!;

    protected ulong LastIndex => Server.Raft.LastIndex;

    public async ValueTask InitializeAsync() => Server = await TestServer.StartAsync(time: _skewed);

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return Server.DisposeAsync();
    }

    protected void StepWallClock(TimeSpan step) => _skewed.StepWallClock(step);

    private protected async Task<Reply> PutAsync(string target, string? body = null)
    {
        Reply reply = await Server.PutAsync(target, body);
        Assert.True(reply.Status == 200, reply.Body);
        return reply;
    }

    /// <summary>Returns the values in a response, separated by spaces, or its status and error.</summary>
    protected async Task<string> ReadAsync(string target) => await Server.GetAsync(target) is var reply && reply.Status == 200
        ? string.Join(' ', reply.Json.EnumerateArray().Select(static row => row.GetProperty("Value"))
            .Select(static value => value.GetString() is null ? "-" : Encoding.UTF8.GetString(value.GetBytesFromBase64())))
        : $"{reply.Status} {reply.Body}";

    /// <summary>Replaces the state with its snapshot for a state level, and returns that snapshot as text.</summary>
    protected string Reload(int level)
    {
        using MemoryStream captured = new(), saved = new();
        Server.Store.Capture().WriteTo(captured, CancellationToken.None);
        captured.Position = 0;
        using var converted = new DowngradedState(captured, level);
        converted.CopyTo(saved);
        Assert.Empty(converted.Warnings);
        saved.Position = 0;
        Server.Store.Restore(saved);
        return Encoding.Latin1.GetString(saved.ToArray());
    }
}

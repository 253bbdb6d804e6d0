using System.Diagnostics;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests.Outside;

/// <summary>
/// Sends the same request to an agent repeatedly at a low rate and records the maximum latency. Every request must succeed.
/// </summary>
internal sealed class Load : IAsyncDisposable
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(20);

    private readonly Func<Task<AgentResponse>> _call;
    private readonly CancellationTokenSource _end = new();
    private readonly Task _running;
    private readonly Lock _gate = new();

    /// <summary>The start time of the request in flight.</summary>
    private long _since = Stopwatch.GetTimestamp();
    private TimeSpan _slowest;

    public Load(Func<Task<AgentResponse>> call)
    {
        _call = call;
        _running = RunAsync();
    }

    /// <summary>Returns and resets the maximum latency, which includes the request in flight.</summary>
    public TimeSpan TakeSlowest()
    {
        lock (_gate)
        {
            Note();
            (TimeSpan slowest, _slowest) = (_slowest, TimeSpan.Zero);
            return slowest;
        }
    }

    /// <summary>Stops after the request in flight. Throws if any request failed.</summary>
    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _running;
        _end.Dispose();
    }

    private async Task RunAsync()
    {
        while (!_end.IsCancellationRequested)
        {
            lock (_gate) _since = Stopwatch.GetTimestamp();
            (await _call()).Expect(200);
            lock (_gate)
            {
                Note();
                _since = 0;
            }

            await Task.Delay(s_pause);
        }
    }

    private void Note()
    {
        if (_since == 0) return;
        TimeSpan took = Stopwatch.GetElapsedTime(_since);
        if (took > _slowest) _slowest = took;
    }
}

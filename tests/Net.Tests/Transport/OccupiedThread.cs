using Consul.Fast.Net.Transport;

namespace Consul.Fast.Net.Tests.Transport;

/// <summary>Occupies a thread of a handshake queue until disposed, as a burst of handshakes would.</summary>
internal sealed class OccupiedThread : IDisposable
{
    private readonly TaskCompletionSource _released = new();

    public static async Task<OccupiedThread> TakeAsync(HandshakeQueue queue)
    {
        var occupied = new OccupiedThread();
        var taken = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        queue.ResumeAsync().OnCompleted(() =>
        {
            taken.SetResult();
            occupied._released.Task.Wait();
        });
        await taken.Task.WaitAsync(Until.Deadline);
        return occupied;
    }

    public void Dispose() => _released.TrySetResult();
}

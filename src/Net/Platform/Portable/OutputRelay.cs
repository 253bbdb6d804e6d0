using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;

namespace Consul.Fast.Net.Platform.Portable;

/// <summary>Copies the output pipes of a child process into one stream, with backpressure, and closes them. Thread safe.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer and the semaphore no wait handle to dispose.")]
internal sealed class OutputRelay
{
    private const int BufferBytes = 4096;

    private readonly Pipe _pipe = new();
    private readonly SemaphoreSlim _writer = new(1);
    private readonly CancellationTokenSource _stop = new();

    public OutputRelay(params Stream[] sources)
    {
        Reader = _pipe.Reader.AsStream();
        _ = CopyAllAsync(sources);
    }

    /// <summary>Reaches EOF when all sources have, or after <see cref="Stop"/>.</summary>
    public Stream Reader { get; }

    public void Stop() => _stop.Cancel();

    private async Task CopyAllAsync(Stream[] sources)
    {
        Task copying = Task.WhenAll(sources.Select(CopyAsync));
        await copying.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _pipe.Writer.CompleteAsync(copying.Exception?.InnerException).ConfigureAwait(false);
    }

    private async Task CopyAsync(Stream source)
    {
        byte[] buffer = new byte[BufferBytes];
        using (source)
        {
            while (await ReadAsync(source, buffer).ConfigureAwait(false) is > 0 and int count)
            {
                await _writer.WaitAsync(_stop.Token).ConfigureAwait(false);
                try
                {
                    await _pipe.Writer.WriteAsync(buffer.AsMemory(0, count), _stop.Token).ConfigureAwait(false);
                }
                finally
                {
                    _writer.Release();
                }
            }
        }
    }

    /// <summary>On Windows, an asynchronous read of such a pipe would block a thread pool thread until the child writes.</summary>
    private Task<int> ReadAsync(Stream source, byte[] buffer) => OperatingSystem.IsWindows()
        ? Task.Factory.StartNew(() => source.Read(buffer), _stop.Token, TaskCreationOptions.LongRunning, TaskScheduler.Default)
            .WaitAsync(_stop.Token)
        : source.ReadAsync(buffer, _stop.Token).AsTask();
}

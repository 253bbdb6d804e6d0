using System.IO.Pipes;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Daemon.Checks;

/// <summary>The stdin pipe of a child process. Disposing it closes the input, even in the middle of a write.</summary>
internal sealed class ProcessInput : IDisposable
{
    private readonly SafePipeHandle _reading;
    private readonly AnonymousPipeClientStream _stream;

    private ProcessInput(SafePipeHandle reading, SafePipeHandle writing)
    {
        _reading = reading;
        _stream = new AnonymousPipeClientStream(PipeDirection.Out, writing);
    }

    /// <summary>The read end, to pass to the child process.</summary>
    public int Descriptor => (int)_reading.DangerousGetHandle();

    /// <summary>Opens the pipe. Returns null and an error message on failure.</summary>
    public static ProcessInput? Open(out string error) =>
        OwnProcess.TryOpenPipe(out SafePipeHandle reading, out SafePipeHandle writing, out error)
            ? new ProcessInput(reading, writing) : null;

    /// <summary>
    /// Writes the input and closes the pipe. Call after the process has started. Completes when all data is written or the process has
    /// closed its stdin.
    /// </summary>
    public async Task WriteAsync(ReadOnlyMemory<byte> bytes)
    {
        // Close the parent's read end; otherwise the write would not fail when the child closes its stdin.
        _reading.Dispose();
        try
        {
            await _stream.WriteAsync(bytes).ConfigureAwait(false);
        }
        catch (Exception fault) when (fault is IOException or ObjectDisposedException or OperationCanceledException)
        {
            // A command need not read its input.
        }

        await _stream.DisposeAsync().ConfigureAwait(false);
    }

    public void Dispose()
    {
        _reading.Dispose();
        _stream.Dispose();
    }
}

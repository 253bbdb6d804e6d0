using System.IO.Pipelines;

namespace Consul.Fast.Net.Tests.Rpc;

/// <summary>A stream to a test server, driven manually from the client end.</summary>
internal sealed class ServedStream
{
    private readonly MemoryRpcStream _caller;

    public ServedStream(ServerUnderTest server)
    {
        (_caller, Stream) = MemoryRpcStream.Create();
        Served = server.Server.ServeAsync(Stream, ServerUnderTest.Remote);
    }

    /// <summary>The server end of the stream.</summary>
    public MemoryRpcStream Stream { get; }

    /// <summary>Completes when the server has finished with the stream.</summary>
    public Task Served { get; }

    public async Task SendAsync(ReadOnlyMemory<byte> bytes) => await _caller.Output.WriteAsync(bytes);

    /// <summary>Half-closes the stream from the client end.</summary>
    public void Close() => _caller.Close();

    public void Reset() => _caller.Reset();

    /// <summary>Reads exactly the given number of bytes.</summary>
    public async Task<byte[]> ReceiveAsync(int count)
    {
        ReadResult result = await _caller.Input.ReadAtLeastAsync(count).AsTask().WaitAsync(Until.Deadline);
        Assert.True(result.Buffer.Length >= count, $"{result.Buffer.Length} bytes, then the end");
        byte[] bytes = new byte[count];
        System.Buffers.BuffersExtensions.CopyTo(result.Buffer.Slice(0, count), bytes);
        _caller.Input.AdvanceTo(result.Buffer.GetPosition(count));
        return bytes;
    }

    public async Task ExpectAsync(byte[] bytes) =>
        Assert.Equal(Convert.ToHexStringLower(bytes), Convert.ToHexStringLower(await ReceiveAsync(bytes.Length)));

    /// <summary>Waits for the server to close the stream, and asserts that no data precedes the close.</summary>
    public async Task ExpectEndAsync()
    {
        await Served.InTimeAsync();
        ReadResult result = await _caller.Input.ReadAsync().AsTask().WaitAsync(Until.Deadline);
        Assert.True(result.IsCompleted);
        Assert.Equal(0, result.Buffer.Length);
        _caller.Input.AdvanceTo(result.Buffer.End);
        Assert.True(Stream.IsReleased);
    }

    /// <summary>Returns true if no data is available to read.</summary>
    public bool IsSilent()
    {
        if (!_caller.Input.TryRead(out ReadResult result)) return true;
        _caller.Input.AdvanceTo(result.Buffer.Start);
        return result.Buffer.IsEmpty;
    }
}

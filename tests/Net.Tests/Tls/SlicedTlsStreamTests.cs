using System.Buffers.Binary;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Tests.Transport;
using Consul.Fast.Net.Tls;

namespace Consul.Fast.Net.Tests.Tls;

/// <summary>Checks how the server side of a TLS connection writes.</summary>
public sealed class SlicedTlsStreamTests : IAsyncLifetime, IDisposable
{
    private const int Slice = SlicedTlsStream.SliceBytes;
    private const int BulkSlice = SlicedTlsStream.BulkSliceBytes;
    private const int Batch = RecordBatchStream.BatchBytes;

    private ObservedStream _transport = null!;
    private SslStream _client = null!;
    private SslStream _server = null!;

    public async ValueTask InitializeAsync()
    {
        using var ca = new TestCa();
        using X509Certificate2 certificate = ca.Server();
        using TlsFiles files = TlsFiles.With(ca, certificate);
        TlsSource context = files.Load(static s => s with { VerifyServerHostname = true });
        (Stream near, Stream far) = await LoopbackStreams.CreateAsync();
        _transport = new ObservedStream(far);
        Task<TlsOutcome> accepting = context.ForUpgrade().RunAsync(_transport, default).AsTask();
        _client = (await context.ForDatacenter("dc1").RunAsync(near, default)).Stream!;
        _server = (await accepting.WaitAsync(Until.Deadline)).Stream!;
        _transport.Writes.Clear();
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _server.DisposeAsync();
        Dispose();
    }

    public void Dispose() => _transport.Dispose();

    [Theory]
    [InlineData(1, 1, 1)]
    [InlineData(Slice, Slice, 1)]
    [InlineData(Slice + 1, Slice, 1)]
    [InlineData(SlicedTlsStream.BulkMin - 1, Slice, 1)]
    [InlineData(Batch + 500, BulkSlice, 1)]
    [InlineData(Batch + 1000, BulkSlice, 2)]
    [InlineData(1_000_000, BulkSlice, 16)]
    public async Task Write_is_sliced_and_takes_one_send_per_batch(int size, int slice, int sends)
    {
        byte[] data = RandomNumberGenerator.GetBytes(size);
        Task<byte[]> reading = ReadToEndAsync();
        await _server.WriteAsync(data);

        Assert.Equal(sends, _transport.Writes.Count);
        Assert.InRange(_transport.Writes.SelectMany(GetRecordLengths).Max(), slice, slice + 100);
        await _server.ShutdownAsync();
        Assert.Equal(data, await reading);
    }

    [Fact]
    public async Task Write_waits_for_the_transport_before_it_encrypts_more()
    {
        byte[] data = RandomNumberGenerator.GetBytes(3 * Batch);
        var space = new TaskCompletionSource();
        _transport.Space = space.Task;
        Task writing = _server.WriteAsync(data).AsTask();
        Assert.False(writing.IsCompleted);
        Assert.Single(_transport.Writes);

        Task<byte[]> reading = ReadToEndAsync();
        space.SetResult();
        await writing.WaitAsync(Until.Deadline);
        await _server.ShutdownAsync();
        Assert.Equal(data, await reading);
    }

    [Fact]
    public async Task Waiting_write_can_be_canceled()
    {
        using var cancellation = new CancellationTokenSource();
        _transport.Space = new TaskCompletionSource().Task;
        Task writing = _server.WriteAsync(new byte[3 * Batch], cancellation.Token).AsTask();
        await cancellation.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => writing.WaitAsync(Until.Deadline));
        Assert.Single(_transport.Writes);
    }

    [Fact]
    public async Task Failed_send_ends_the_write_and_holds_back_no_later_record()
    {
        _transport.Space = Task.FromException(new ObjectDisposedException("socket"));
        await Assert.ThrowsAsync<IOException>(() => _server.WriteAsync(new byte[3 * Batch]).AsTask());
        Assert.Single(_transport.Writes);

        _transport.Space = Task.CompletedTask;
        await _server.ShutdownAsync();
        Assert.Single(GetRecordLengths(_transport.Writes[1]));
    }

    [Fact]
    public async Task Output_that_exceeds_the_batch_is_sent_in_order()
    {
        byte[] data = RandomNumberGenerator.GetBytes(2 * Batch);
        using var sent = new MemoryStream();
        await using var records = new RecordBatchStream(sent) { NextSliceBytes = Slice };
        await records.WriteAsync(data.AsMemory(0, Slice));
        await records.WriteAsync(data.AsMemory(Slice));

        Assert.Equal(data, sent.ToArray());
    }

    [Fact]
    public void Write_allocates_nothing()
    {
        byte[] data = new byte[2 * Batch];
        _transport.Discards = true;
        Allocations.AssertNone(() => Assert.True(_server.WriteAsync(data).AsTask().IsCompletedSuccessfully));
    }

    private static IEnumerable<int> GetRecordLengths(byte[] records)
    {
        const int HeaderBytes = 5;
        for (int offset = 0; offset < records.Length;)
        {
            int length = BinaryPrimitives.ReadUInt16BigEndian(records.AsSpan(offset + HeaderBytes - 2));
            offset += HeaderBytes + length;
            yield return length;
        }
    }

    private async Task<byte[]> ReadToEndAsync()
    {
        using var received = new MemoryStream();
        await _client.CopyToAsync(received).WaitAsync(Until.Deadline);
        return received.ToArray();
    }

    private sealed class ObservedStream(Stream inner) : SequentialStream
    {
        public List<byte[]> Writes { get; } = [];

        /// <summary>Each write waits for this task before it sends.</summary>
        public Task Space { get; set; } = Task.CompletedTask;

        public bool Discards { get; set; }

        public override bool CanRead => true;

        public override bool CanWrite => true;

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            inner.ReadAsync(buffer, cancellationToken);

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (Discards) return;
            Writes.Add(buffer.ToArray());
            await Space.WaitAsync(cancellationToken);
            await inner.WriteAsync(buffer, cancellationToken);
        }

        public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        protected override void Dispose(bool disposing)
        {
            if (disposing) inner.Dispose();
            base.Dispose(disposing);
        }
    }
}

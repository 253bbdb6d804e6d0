using System.IO.Pipelines;
using System.Net.Sockets;

namespace Consul.Fast.Daemon.Http;

/// <summary>
/// A transport that periodically yields to other connections. The thread that finds data on a socket serves it until it is drained, so a
/// client that never pauses (pipelined requests or an endless body) would otherwise starve all other connections on that thread.
/// </summary>
internal sealed class FairTransport(PipeReader input, PipeWriter output, Socket socket) : IDuplexPipe
{
    public PipeReader Input { get; } = new Reader(input, socket);

    public PipeWriter Output => output;

    private sealed class Reader(PipeReader input, Socket socket) : PipeReader
    {
        /// <summary>The number of reads between two polls of the socket; a power of two. Each poll is a system call.</summary>
        private const int ReadsPerPoll = 32;

        /// <summary>
        /// The connection yields after this many consecutive polls find data. A client that is merely fast does not have pending data that
        /// often.
        /// </summary>
        private const int PollsPerTurn = 4;

        /// <summary>
        /// How long the connection yields. Meanwhile its buffer fills, which pauses reading from the socket; processing then resumes on the
        /// thread pool.
        /// </summary>
        private static readonly TimeSpan Rest = TimeSpan.FromMilliseconds(1);

        private uint _reads;
        private int _busyPolls;

        public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
            ++_reads % ReadsPerPoll == 0 && IsTurnOver() ? RestAndReadAsync(cancellationToken) : input.ReadAsync(cancellationToken);

        public override bool TryRead(out ReadResult result) => input.TryRead(out result);

        public override void AdvanceTo(SequencePosition consumed) => input.AdvanceTo(consumed);

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) => input.AdvanceTo(consumed, examined);

        public override void CancelPendingRead() => input.CancelPendingRead();

        public override void Complete(Exception? exception = null) => input.Complete(exception);

        private bool IsTurnOver()
        {
            _busyPolls = HasData() ? _busyPolls + 1 : 0;
            if (_busyPolls < PollsPerTurn) return false;
            _busyPolls = 0;
            return true;
        }

        private bool HasData()
        {
            try
            {
                return socket.Available > 0;
            }
            catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
            {
                return false;
            }
        }

        private async ValueTask<ReadResult> RestAndReadAsync(CancellationToken cancellation)
        {
            await Task.Delay(Rest, cancellation);
            return await input.ReadAsync(cancellation);
        }
    }
}

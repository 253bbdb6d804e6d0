using System.Buffers;
using System.IO.Pipelines;

namespace Consul.Fast.Daemon.Http.Direct;

/// <summary>Wraps a connection whose first bytes have already been read, and replays those bytes to the next reader.</summary>
internal sealed class ResumedTransport(ReadOnlyMemory<byte> beginning, IDuplexPipe rest) : IDuplexPipe
{
    public PipeReader Input { get; } = new Reader(beginning, rest.Input);

    public PipeWriter Output => rest.Output;

    private sealed class Reader(ReadOnlyMemory<byte> beginning, PipeReader rest) : PipeReader
    {
        private ReadOnlySequence<byte> _beginning = new(beginning);

        // Whether the reader has examined all replayed bytes and needs more.
        private bool _isExamined;
        private bool _isCompleted;

        public override bool TryRead(out ReadResult result)
        {
            if (_beginning.IsEmpty) return rest.TryRead(out result);
            if (_isExamined)
            {
                if (!rest.TryRead(out ReadResult more))
                {
                    result = default;
                    return false;
                }

                result = Join(more);
                return true;
            }

            result = new ReadResult(_beginning, isCanceled: false, _isCompleted);
            return true;
        }

        public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
        {
            if (_beginning.IsEmpty) return rest.ReadAsync(cancellationToken);
            return _isExamined ? ReadMoreAsync(cancellationToken) : new(new ReadResult(_beginning, isCanceled: false, _isCompleted));
        }

        public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
        {
            if (_beginning.IsEmpty)
            {
                rest.AdvanceTo(consumed, examined);
                return;
            }

            _isExamined = _beginning.Slice(examined).IsEmpty;
            _beginning = _beginning.Slice(consumed);
        }

        public override void CancelPendingRead() => rest.CancelPendingRead();

        public override void Complete(Exception? exception = null) => rest.Complete(exception);

        private async ValueTask<ReadResult> ReadMoreAsync(CancellationToken cancellation) => Join(await rest.ReadAsync(cancellation));

        /// <summary>Runs only once or twice per connection, so copying is acceptable.</summary>
        private ReadResult Join(ReadResult more)
        {
            _isCompleted = more.IsCompleted;
            byte[] joined = new byte[_beginning.Length + more.Buffer.Length];
            _beginning.CopyTo(joined);
            more.Buffer.CopyTo(joined.AsSpan((int)_beginning.Length));
            rest.AdvanceTo(more.Buffer.End);
            _beginning = new ReadOnlySequence<byte>(joined);
            _isExamined = false;
            return new ReadResult(_beginning, more.IsCanceled, more.IsCompleted);
        }
    }
}

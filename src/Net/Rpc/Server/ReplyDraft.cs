using System.Buffers;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Net.Rpc;

/// <summary>
/// Encodes a reply whose size is not known yet. It retains the bytes as long as they fit in the connection's share, and otherwise only
/// measures them. Each thread reuses one instance.
/// </summary>
#pragma warning disable CA1001 // The blocks are cleared after each reply.
internal sealed class ReplyDraft : MeasuringWriter
#pragma warning restore CA1001
{
    [ThreadStatic]
    private static ReplyDraft? _ofThread;

    private readonly BlockBuffer _blocks = new(PinnedBlockPool.Large);

    /// <summary>Counts <see cref="_blocks"/>; null once the reply has turned out not to fit.</summary>
    private SendShare? _share;
    private long _heldBytes;

    /// <summary>Writes a whole reply to the output, or nothing. Does not allocate for a reply that fits.</summary>
    /// <param name="heldBytes">The bytes that the caller must release from the share once they have been sent.</param>
    /// <returns>Null if the reply was written; otherwise the reply, to be sent in parts.</returns>
    public static SplitReply? Write<T>(RpcEncoder<T> encode, T value, IBufferWriter<byte> output, SendShare share, out long heldBytes)
    {
        ReplyDraft draft = _ofThread ??= new ReplyDraft();
        (draft._share, heldBytes) = (share, 0);
        try
        {
            encode(new MsgPackWriter(draft), value);
            if (draft is { Passed: 0, Buffered.Length: <= ReplyBudget.SmallMax })
            {
                output.Write(draft.Buffered);
                return null;
            }

            (long Length, uint Checksum) measured = draft.Complete();
            if (draft._share is null) return SplitReply.Create(encode, value, measured);
            draft.MoveTo(output);
            (draft._share, heldBytes) = (null, measured.Length);
            return null;
        }
        finally
        {
            draft.Discard();
            draft.Reset();
        }
    }

    protected override void OnPiece(ReadOnlySpan<byte> piece)
    {
        if (_share?.TryHold(piece.Length) != true)
        {
            Discard();
            return;
        }

        _heldBytes += piece.Length;
        _blocks.Write(piece);
    }

    private void MoveTo(IBufferWriter<byte> output)
    {
        while (_blocks.FirstSpan is { IsEmpty: false } block)
        {
            output.Write(block.Span);
            _blocks.Consume(block.Length);
        }
    }

    private void Discard()
    {
        _share?.Release(_heldBytes);
        (_share, _heldBytes) = (null, 0);
        _blocks.Clear();
    }
}

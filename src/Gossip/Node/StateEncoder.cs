using Consul.Fast.Gossip.Core;
using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Gossip.Wire;
using Consul.Fast.Gossip.Wire.Security;
using Consul.Fast.Gossip.Wire.Streams;
using Consul.Fast.Net;

namespace Consul.Fast.Gossip.Node;

/// <summary>
/// Encodes the local state for push/pulls. That takes up to a second in a large pool, so the loop only captures the state, and another
/// thread encodes it. The requests that arrive meanwhile share the next round. Must be called on the loop.
/// </summary>
/// <remarks>
/// Every request gets a state that was captured after it arrived. A joining member therefore misses no change, and a restarted member sees
/// the record that it has to refute. Compression takes most of the time, so a round whose state equals the previous round's only encrypts
/// that round's content again.
/// </remarks>
internal sealed class StateEncoder(GossipCore core, LoopInbox inbox, WireSettings wire)
{
    private readonly WorkQueue _thread = new("gossip-state");
    private readonly List<Request> _waiting = [];
    private bool _isEncoding;

    // Rounds do not overlap, so the loop and the encoding thread take turns with these fields.
    private PushPullBuffer _spareBuffer = new();
    private EncodedState? _previous;

    /// <summary>Returns the push/pull message, which may be shared.</summary>
    /// <param name="captured">Runs on the loop as soon as the state has been captured.</param>
    public Task<ReadOnlyMemory<byte>> EncodeAsync(bool isJoin, bool isReply, Action? captured = null)
    {
        var request = new Request(new Header(isJoin, isReply), captured);
        _waiting.Add(request);
        if (!_isEncoding) StartRound();
        return request.Message.Task;
    }

    /// <summary>Cancels the requests that wait for a round.</summary>
    public void Cancel()
    {
        foreach (Request request in _waiting) request.Message.TrySetCanceled();
        _waiting.Clear();
    }

    /// <summary>Serves the oldest request, and all others that need the same bytes.</summary>
    /// <returns>Whether a request was waiting.</returns>
    private bool StartRound()
    {
        _isEncoding = _waiting.Count > 0;
        if (!_isEncoding) return false;
        Header header = _waiting[0].Header;
        List<Request> round = _waiting.FindAll(request => request.Header == header);
        _waiting.RemoveAll(request => request.Header == header);
        PushPullState state = core.LocalState(_spareBuffer, header.IsJoin);
        foreach (Request request in round) request.NotifyCaptured();
        _thread.Post(() => FinishRound(round, state, header.IsReply));
        return true;
    }

    private void FinishRound(List<Request> round, in PushPullState state, bool isReply)
    {
        try
        {
            using GossipCipher? cipher = wire.Keyring is { } keyring ? new GossipCipher(keyring) : null;
            var writer = new StreamMessageWriter(wire, cipher);
            ReadOnlyMemory<byte> message = writer.WriteContent(GetContent(state, writer), isReply);
            foreach (Request request in round) request.Message.TrySetResult(message);
        }
        catch (Exception exception)
        {
            foreach (Request request in round) request.Message.TrySetException(exception);
        }

        inbox.Add(new LoopCall<bool>(StartRound));
    }

    private byte[] GetContent(in PushPullState state, StreamMessageWriter writer)
    {
        if (_previous is not null && _previous.State.IsSameCapture(state)) return _previous.Content;
        var encoded = new EncodedState(state, _spareBuffer, writer.CreateContent(state));
        _spareBuffer = _previous?.Buffer ?? new PushPullBuffer();
        _previous = encoded;
        return encoded.Content;
    }

    /// <param name="Buffer">Holds the lists of the state.</param>
    private sealed record EncodedState(PushPullState State, PushPullBuffer Buffer, byte[] Content);

    private readonly record struct Header(bool IsJoin, bool IsReply);

    private sealed record Request(Header Header, Action? Captured)
    {
        public TaskCompletionSource<ReadOnlyMemory<byte>> Message { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>An exception fails only this request.</summary>
        public void NotifyCaptured()
        {
            try
            {
                Captured?.Invoke();
            }
            catch (Exception exception)
            {
                Message.TrySetException(exception);
            }
        }
    }
}

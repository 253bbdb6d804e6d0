namespace Consul.Fast.Net.Yamux;

/// <content>The first step of a graceful close.</content>
public sealed partial class YamuxSession
{
    /// <summary>Whether the peer has announced an orderly close with GoAway.</summary>
    internal bool IsCloseAnnounced => _remoteGoAway;

    /// <summary>
    /// Sends GoAway, but unlike <see cref="GoAway"/> still accepts streams, which the peer may open until it receives the frame.
    /// </summary>
    internal void AnnounceClose()
    {
        bool claimed;
        lock (Gate)
        {
            if (_ended) return;
            QueueControl(new FrameHeader(FrameType.GoAway, FrameFlags.None, 0, (uint)GoAwayCode.Normal));
            claimed = ClaimWriter();
        }

        if (claimed) Pump();
    }
}

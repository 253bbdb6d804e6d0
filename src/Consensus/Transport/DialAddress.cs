namespace Consul.Fast.Consensus.Transport;

/// <summary>A peer's current dial address.</summary>
/// <param name="text"><c>ip:port</c>.</param>
internal sealed class DialAddress(string peerId, string text)
{
    private readonly TaskCompletionSource _left = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The ID of the server that is expected at this address.</summary>
    public string PeerId => peerId;

    public string Text => text;

    /// <summary>Completes when the peer's address changes, so that a dial to the old address can be cancelled.</summary>
    public Task Left => _left.Task;

    public void Leave() => _left.TrySetResult();
}

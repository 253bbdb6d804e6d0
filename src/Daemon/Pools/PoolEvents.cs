using System.Threading.Channels;
using Consul.Fast.Gossip.Node;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Pools;

/// <summary>
/// The one reader of a pool's events. It passes each on to all subscribers, one after the other in the order of the pool; they must
/// be quick and queue what takes time. Subscribe before <see cref="Start"/>.
/// </summary>
/// <param name="border">Checks servers before they are passed on; null to pass on all.</param>
internal sealed class PoolEvents(ILogger logger, ForeignServerFilter? border = null)
{
    private Task _reading = Task.CompletedTask;

    /// <summary>A member joined, changed, failed, left, or was forgotten.</summary>
    public event Action<MemberEvent>? MemberChanged;

    /// <summary>A user event arrived.</summary>
    public event Action<UserPoolEvent>? UserEventFired;

    /// <summary>Ends when the pool's node stops.</summary>
    public Task Reading => _reading;

    public void Start(ChannelReader<PoolEvent> events) => _reading = Task.Run(() => ReadAsync(events));

    private async Task ReadAsync(ChannelReader<PoolEvent> events)
    {
        await foreach (PoolEvent happened in events.ReadAllAsync())
        {
            try
            {
                if (happened is MemberEvent member) Tell(member);
                else if (happened is UserPoolEvent fired) UserEventFired?.Invoke(fired);
            }
            catch (Exception fault)
            {
                // A fault of one listener must not cost the others the rest of the pool's life.
                PoolLog.EventFailed(logger, happened.GetType().Name, fault);
            }
        }
    }

    private void Tell(MemberEvent happened)
    {
        if (border is null) MemberChanged?.Invoke(happened);
        else foreach (MemberEvent passed in border.Pass(happened)) MemberChanged?.Invoke(passed);
    }
}

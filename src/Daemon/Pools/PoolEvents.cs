using System.Threading.Channels;
using Consul.Fast.Gossip.Node;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Pools;

/// <summary>
/// The single reader of a pool's events. It delivers each event to all subscribers sequentially and in order, so subscribers must be quick
/// and queue any slow work. Subscribe before calling <see cref="Start"/>.
/// </summary>
/// <param name="border">Filters out the events of foreign servers; null to deliver all events.</param>
internal sealed class PoolEvents(ILogger logger, ForeignServerFilter? border = null)
{
    private Task _reading = Task.CompletedTask;

    /// <summary>Raised when a member joins, is updated, fails, leaves or is reaped.</summary>
    public event Action<MemberEvent>? MemberChanged;

    /// <summary>Raised when a user event arrives.</summary>
    public event Action<UserPoolEvent>? UserEventFired;

    /// <inheritdoc cref="RefutedEvent"/>
    public event Action? Refuted;

    /// <summary>Completes when the pool's node stops.</summary>
    public Task Reading => _reading;

    public void Start(ChannelReader<PoolEvent> events) => _reading = Task.Run(() => ReadAsync(events));

    private async Task ReadAsync(ChannelReader<PoolEvent> events)
    {
        await foreach (PoolEvent memberEvent in events.ReadAllAsync())
        {
            try
            {
                if (memberEvent is MemberEvent member) Publish(member);
                else if (memberEvent is UserPoolEvent fired) UserEventFired?.Invoke(fired);
                else if (memberEvent is RefutedEvent) Refuted?.Invoke();
            }
            catch (Exception ex)
            {
                // An exception in one subscriber must not stop the delivery of later events.
                PoolLog.EventFailed(logger, memberEvent.GetType().Name, ex);
            }
        }
    }

    private void Publish(MemberEvent memberEvent)
    {
        if (border is null) MemberChanged?.Invoke(memberEvent);
        else foreach (MemberEvent passed in border.Pass(memberEvent)) MemberChanged?.Invoke(passed);
    }
}

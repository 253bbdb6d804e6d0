using System.Text;
using Consul.Fast.Gossip.Node;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Pools;

/// <summary>Separates Consul's internal events in the LAN pool from user events.</summary>
internal sealed class ConsulEvents(ILogger logger)
{
    /// <summary>Announces a new leader. The payload is the leader's name.</summary>
    public const string NewLeader = "consul:new-leader";

    /// <summary>The name prefix of user events.</summary>
    public const string UserPrefix = "consul:event:";

    private const string Prefix = "consul:";

    /// <summary>Raised when there is a new leader, or the leader has restored a snapshot.</summary>
    public event Action? LeaderElected;

    /// <summary>Raised for a user event, with the prefix removed from its name. Handlers must be quick.</summary>
    public event Action<UserPoolEvent>? UserEventFired;

    /// <summary>Dispatches an event from the LAN pool. Does not block.</summary>
    public void OnUserEvent(UserPoolEvent fired)
    {
        if (!fired.Name.StartsWith(Prefix, StringComparison.Ordinal)) return;
        if (fired.Name == NewLeader)
        {
            PoolLog.NewLeader(logger, Encoding.UTF8.GetString(fired.Payload.Span));
            LeaderElected?.Invoke();
        }
        else if (fired.Name.StartsWith(UserPrefix, StringComparison.Ordinal))
        {
            UserPoolEvent bare = fired with { Name = fired.Name[UserPrefix.Length..] };
            PoolLog.UserEvent(logger, bare.Name);
            UserEventFired?.Invoke(bare);
        }
        else
        {
            PoolLog.UnhandledEvent(logger, fired.Name);
        }
    }
}

using System.Collections.Immutable;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Gossip.Wire;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Pools;

/// <summary>The most recent user events that match this agent. Only one thread at a time may add events; any thread may read.</summary>
/// <param name="services">Returns the services registered with this agent.</param>
/// <param name="execute">Handles remote exec events; null if remote exec is disabled.</param>
internal sealed class UserEvents(
    string node, Func<IReadOnlyList<NodeService>> services, Action<ConsulEventPayload>? execute, ILogger logger)
{
    /// <summary>The number of events retained. Older events are dropped.</summary>
    public const int Capacity = 256;

    private const long VersionMax = 1;
    private const string RemoteExecution = "_rexec";

    private volatile UserEventList _list = new([], new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));

    /// <summary>A snapshot of the current events.</summary>
    public UserEventList Current => _list;

    /// <summary>Records a user event if its filters match this agent.</summary>
    /// <param name="fired">The event, with the prefix removed from its name.</param>
    public void Take(UserPoolEvent fired)
    {
        if (ConsulEventPayload.Decode(fired.Payload) is not { } content)
        {
            UserEventLog.Undecodable(logger, fired.Name);
            return;
        }

        if (content.Version > VersionMax) UserEventLog.UnknownVersion(logger, content.Version, content.Name);
        if (!UserEventFilter.Matches(content, node, services, logger)) return;
        if (content.Name == RemoteExecution)
        {
            if (execute is null) UserEventLog.ExecutionDisabled(logger, content.Name, content.Id);
            else execute(content);
            return;
        }

        UserEventLog.NewEvent(logger, content.Name, content.Id);
        Keep(new UserEvent(content, fired.LTime));
    }

    private void Keep(UserEvent received)
    {
        UserEventList old = _list;
        ImmutableArray<UserEvent> retained = old.Events.Length < Capacity ? old.Events : old.Events.RemoveAt(0);
        _list = new UserEventList(retained.Add(received), new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        old.Replaced.SetResult();
    }
}

/// <summary>An immutable list of events in arrival order.</summary>
/// <param name="Replaced">Completes when another event arrives.</param>
internal sealed record UserEventList(ImmutableArray<UserEvent> Events, TaskCompletionSource Replaced);

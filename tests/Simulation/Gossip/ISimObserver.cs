using Consul.Fast.Gossip.Core;
using Consul.Fast.Gossip.Core.Messages;

namespace Consul.Fast.Simulation.Tests.Gossip;

/// <summary>Receives the events of a simulation run.</summary>
internal interface ISimObserver
{
    void OnMember(SimNode at, in MemberNotice notice);

    void OnUserEvent(SimNode at, in SerfUserEvent message);

    void OnWarning(SimNode at, in Warning warning);

    void OnResponse(SimNode at);

    /// <summary>Called after each event, with the affected node, if any.</summary>
    void AfterEvent(SimNode? node);
}

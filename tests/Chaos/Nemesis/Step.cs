using System.Globalization;

namespace Consul.Fast.Chaos.Tests.Nemesis;

/// <summary>One step of a schedule: a single fault, or two concurrent faults.</summary>
/// <param name="Faults">The faults, each with its number of victims. Faults do not share victims.</param>
/// <param name="LeaderFirst">True if the current leader is the first victim.</param>
/// <param name="Order">The order in which the other servers become victims.</param>
/// <param name="Hold">How long the faults last.</param>
/// <param name="Rest">The idle time after the faults are healed.</param>
/// <param name="AwaitRecovery">True when the next step waits until clients are served again.</param>
internal sealed record Step(
    IReadOnlyList<(Fault Fault, int Victims)> Faults,
    bool LeaderFirst,
    IReadOnlyList<int> Order,
    TimeSpan Hold,
    TimeSpan Rest,
    bool AwaitRecovery)
{
    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{string.Join(" and ", Faults.Select(static each => $"{each.Fault.Name} {each.Victims}"))}"
        + $"{(LeaderFirst ? ", the leader first," : "")} for {Hold.TotalSeconds:F1} s, then {Rest.TotalSeconds:F1} s of rest"
        + $"{(AwaitRecovery ? " and recovery" : "")}");
}

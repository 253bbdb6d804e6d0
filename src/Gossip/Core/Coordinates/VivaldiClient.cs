using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Net;

namespace Consul.Fast.Gossip.Core.Coordinates;

/// <summary>
/// Maintains the local node's network coordinate, adjusting it with each measured round-trip time. All nodes must use the same algorithm,
/// or their coordinates are not comparable.
/// </summary>
internal sealed class VivaldiClient(SeededRandom random)
{
    private const double ErrorGain = 0.25;
    private const double ForceGain = 0.25;
    private const int AdjustmentWindow = 20;

    /// <summary>
    /// Tunes the gravity toward the origin that keeps all coordinates from drifting together. A larger value means a weaker pull.
    /// </summary>
    private const double GravityRho = 150;

    private static readonly TimeSpan s_roundTripMax = TimeSpan.FromSeconds(10);
    private readonly double[] _adjustments = new double[AdjustmentWindow];
    private VivaldiCoordinate _own = CoordinateMath.Origin;
    private int _nextAdjustment;

    public ref readonly VivaldiCoordinate Own => ref _own;

    /// <summary>The number of times this node's coordinate became invalid and was reset.</summary>
    public int Resets { get; private set; }

    /// <summary>
    /// Updates the coordinate from the round-trip time to a node. Returns false if the measurement or the node's coordinate is invalid.
    /// </summary>
    public bool TryUpdate(ref PeerCoordinate peer, in VivaldiCoordinate other, TimeSpan roundTrip)
    {
        if (!CoordinateMath.IsValid(other) || roundTrip < TimeSpan.Zero || roundTrip > s_roundTripMax) return false;
        double seconds = peer.Filter(roundTrip.TotalSeconds);
        Move(other, seconds);
        Adjust(other, seconds);
        VivaldiCoordinate origin = CoordinateMath.Origin;
        double distance = CoordinateMath.DistanceSeconds(origin, _own) / GravityRho;
        CoordinateMath.ApplyForce(ref _own, -distance * distance, origin, random);
        peer.Coordinate = other;
        peer.HasCoordinate = true;
        if (CoordinateMath.IsValid(_own)) return true;
        _own = CoordinateMath.Origin;
        Resets++;
        return true;
    }

    private void Move(in VivaldiCoordinate other, double seconds)
    {
        double distance = CoordinateMath.DistanceSeconds(_own, other);
        double measured = Math.Max(seconds, CoordinateMath.ZeroThreshold);
        double relativeError = Math.Abs(distance - measured) / measured;
        double weight = _own.Error / Math.Max(_own.Error + other.Error, CoordinateMath.ZeroThreshold);
        double error = (ErrorGain * weight * relativeError) + (_own.Error * (1 - (ErrorGain * weight)));
        _own.Error = Math.Min(CoordinateMath.ErrorMax, error);
        CoordinateMath.ApplyForce(ref _own, ForceGain * weight * (measured - distance), other, random);
    }

    private void Adjust(in VivaldiCoordinate other, double seconds)
    {
        _adjustments[_nextAdjustment] = seconds - CoordinateMath.RawDistance(_own, other);
        _nextAdjustment = (_nextAdjustment + 1) % AdjustmentWindow;
        double sum = 0;
        foreach (double sample in _adjustments) sum += sample;
        _own.Adjustment = sum / (2.0 * AdjustmentWindow);
    }
}

using Consul.Fast.Gossip.Core.Coordinates;
using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Net;

namespace Consul.Fast.Gossip.Tests.Core;

/// <summary>Checks the specification's reference run digit for digit, and the safeguards that keep a coordinate valid.</summary>
public sealed class VivaldiTests
{
    private static readonly VivaldiCoordinate A = Make([0.01, 0.02, -0.03, 0.04, 0, 0.001, -0.002, 0.003], 0.7, 0.0002, 0.0005);
    private static readonly VivaldiCoordinate B = Make([-0.02, 0.005, 0.01, 0, 0.03, -0.004, 0.002, 0.001], 0.3, 0.0002, 0.0001);

    [Fact]
    public void Reference_run_is_reproduced()
    {
        VivaldiClient client = new(new SeededRandom(1));
        PeerCoordinate a = default, b = default;
        Step(client, ref a, A, 25, 1.4530221, -0.0006298077742674442, 0.00001, 0.0009503835458120393, 0.003801534183248157, 49.762504, 39.052827);
        Step(client, ref b, B, 12, 1.5, -0.0011767286833495952, 0.00001, -0.0020324906325576175, 0.003260278583750535, 51.282069, 32.900108);
        Step(client, ref a, A, 90, 1.3176475965909091, -0.0003998158488828287, 0.000075041490435569, -0.00356702182264016, -0.001425225130221149, 58.723669, 31.575783);
        Step(client, ref a, A, 26, 1.3080076045737292, -0.0010880206401652787, 0.000022388152571697328, -0.0023247651285309453, 0.002367850566172671, 52.640171, 32.498657);
        Step(client, ref b, B, 13.5, 1.3282011619760463, -0.0014882894595929315, 0.00001, -0.0043776838316856624, 0.0020928319635301167, 53.827478, 28.222465);
        Assert.Equal(0, client.Resets);
    }

    [Fact]
    public void Invalid_measurements_are_rejected()
    {
        VivaldiClient client = new(new SeededRandom(1));
        PeerCoordinate peer = default;
        VivaldiCoordinate broken = A;
        broken.Vec[3] = double.NaN;
        Assert.False(client.TryUpdate(ref peer, broken, TimeSpan.FromMilliseconds(5)));
        Assert.False(client.TryUpdate(ref peer, A, TimeSpan.FromMilliseconds(-1)));
        Assert.False(client.TryUpdate(ref peer, A, TimeSpan.FromSeconds(10.1)));
        Assert.True(client.TryUpdate(ref peer, A, TimeSpan.Zero));
        Assert.True(client.TryUpdate(ref peer, A, TimeSpan.FromSeconds(10)));
    }

    [Fact]
    public void Two_nodes_at_the_same_position_are_pushed_apart()
    {
        VivaldiClient client = new(new SeededRandom(1));
        PeerCoordinate peer = default;
        Assert.True(client.TryUpdate(ref peer, CoordinateMath.Origin, TimeSpan.FromMilliseconds(20)));
        Assert.True(CoordinateMath.RawDistance(client.Own, CoordinateMath.Origin) > 0.001);
    }

    [Fact]
    public void Invalid_coordinate_is_reset()
    {
        VivaldiClient client = new(new SeededRandom(1));
        PeerCoordinate peer = default;
        VivaldiCoordinate far = A;
        far.Vec[0] = double.MaxValue;
        Assert.True(client.TryUpdate(ref peer, far, TimeSpan.FromMilliseconds(5)));
        Assert.Equal(1, client.Resets);
        Assert.True(CoordinateMath.IsValid(client.Own));
    }

    private static void Step(
        VivaldiClient client, ref PeerCoordinate peer, in VivaldiCoordinate other, double ms, double error, double adjustment,
        double height,
        double first, double fourth, double toA, double toB)
    {
        Assert.True(client.TryUpdate(ref peer, other, TimeSpan.FromMilliseconds(ms)));
        VivaldiCoordinate own = client.Own;
        Assert.Equal(error, own.Error, 1e-15);
        Assert.Equal(adjustment, own.Adjustment, 1e-15);
        Assert.Equal(height, own.Height, 1e-15);
        Assert.Equal(first, own.Vec[0], 1e-15);
        Assert.Equal(fourth, own.Vec[3], 1e-15);
        Assert.Equal(toA, CoordinateMath.DistanceSeconds(own, A) * 1e3, 1e-9);
        Assert.Equal(toB, CoordinateMath.DistanceSeconds(own, B) * 1e3, 1e-9);
    }

    private static VivaldiCoordinate Make(double[] vec, double error, double adjustment, double height)
    {
        VivaldiCoordinate coordinate = new() { Error = error, Adjustment = adjustment, Height = height };
        for (int i = 0; i < vec.Length; i++) coordinate.Vec[i] = vec[i];
        return coordinate;
    }
}

namespace Consul.Fast.Tests.Harness;

/// <summary>
/// The two Consul 1.16.3 clusters of the recordings in <c>Vectors/peering</c>. East is the acceptor, and calls its peering <c>west</c>;
/// west is the dialer, and calls its peering <c>east</c>.
/// </summary>
internal static class RecordedClusters
{
    public const string EastTrustDomain = "3d0716cb-7861-eec1-2f71-2e89faed0066.consul";
    public const string WestTrustDomain = "5a3b6fad-8e16-17b5-8ebd-70de1a9463d6.consul";
    public const string EastServerName = "server.dc-east.peering." + EastTrustDomain;

    /// <summary>East's ID of the peering, and the active stream secret in both snapshots.</summary>
    public const string PeeringId = "b896d4a3-6f7b-acd5-3b36-8c3c60a5c106", StreamSecret = "4028b01d-75b3-b313-9b3b-61adbc6dde63";

    public static string GetPath(string name) => Path.Combine(AppContext.BaseDirectory, "Vectors", "peering", name);
}

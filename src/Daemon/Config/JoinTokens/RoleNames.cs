namespace Consul.Fast.Daemon.Config.JoinTokens;

/// <summary>The names by which the certificates of a cluster from <c>init</c> show an agent's role.</summary>
internal static class RoleNames
{
    public const string Domain = "consul";

    /// <summary>Agents accept only a certificate with this name as a server's.</summary>
    public static string GetServer(string datacenter) => $"server.{datacenter}.{Domain}";

    public static string GetClient(string datacenter) => $"client.{datacenter}.{Domain}";
}

namespace Consul.Fast.Interop.Tests.Programs;

/// <summary>Locates the third-party programs that run against a <see cref="SecuredCluster"/>.</summary>
internal static class PeerProgram
{
    public const string Nomad = "nomad";
    public const string Vault = "vault";
    public const string Traefik = "traefik";
    public const string Nginx = "nginx";
    public const string Prometheus = "prometheus";

    /// <summary>A complete build of Prometheus. Debian's lacks Consul service discovery.</summary>
    public const string FullPrometheus = "prometheus-full";

    public const string Promtool = "promtool";
    public const string Moto = "moto_server";
    public const string KubeApiServer = "kube-apiserver";
    public const string Etcd = "etcd";

    /// <summary>Names the folder with the programs that Debian does not package.</summary>
    private const string Variable = "CONSUL_FAST_PEER_PROGRAMS";

    private static string Folder => Environment.GetEnvironmentVariable(Variable) ?? "";

    /// <summary>Returns true if the program is not in Debian and no folder was named for it.</summary>
    public static bool IsOptional(string name) =>
        name is Nomad or Vault or Traefik or FullPrometheus or Moto or KubeApiServer or Etcd && Folder.Length == 0;

    public static string Locate(string name) => name switch
    {
        Nginx => "/usr/sbin/nginx",
        Prometheus => "/usr/bin/prometheus",
        Promtool => "/usr/bin/promtool",
        _ => Path.GetFullPath(Path.Combine(Folder, name == FullPrometheus ? Prometheus : name), Checkout.Root()),
    };

    /// <summary>Returns the reason the program cannot run, or null if it can.</summary>
    public static string? Missing(string name) =>
        IsOptional(name) ? $"{Variable} does not name a folder with {name}"
        : !File.Exists(Locate(name)) ? $"{Locate(name)} is not installed"
        : !Environment.IsPrivilegedProcess ? $"{name} runs in a network namespace, which requires root"
        : null;
}

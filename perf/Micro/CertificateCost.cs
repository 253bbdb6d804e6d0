using System.Diagnostics;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Mesh;

namespace Consul.Fast.Perf.Micro;

/// <summary>
/// Measures how many certificates the Connect CA signs per CPU second, including parsing and verifying the CSR. Run with
/// <c>certificates</c>.
/// </summary>
internal static class CertificateCost
{
    private const int Warmup = 500;
    private const int Count = 4000;

    public static void Run()
    {
        const string Cluster = "11111111-2222-3333-4444-555555555555";
        var signing = new SpiffeSigning(Cluster);
        var id = new SpiffeService(signing.Host, "dc1", "web");
        DateTimeOffset now = DateTimeOffset.UtcNow;
        using SigningKey key = SigningKey.Create();
        string root = MeshCa.CreateRoot(key.Export(), "pri-x.consul.ca.11111111.consul", signing, 1, now);
        var ca = MeshCa.Read(root, key.Export());
        string request = SigningRequest.Create(id, key);
        Sign(Warmup);
        TimeSpan start = Process.GetCurrentProcess().TotalProcessorTime;
        Sign(Count);
        TimeSpan used = Process.GetCurrentProcess().TotalProcessorTime - start;
        Console.WriteLine($"{Count / used.TotalSeconds:F0} certificates for each second of processor time");

        void Sign(int count)
        {
            for (int i = 0; i < count; i++)
                ca.SignLeaf(SigningRequest.Read(request), id, (ulong)i + 2, TimeSpan.FromHours(72), now);
        }
    }
}

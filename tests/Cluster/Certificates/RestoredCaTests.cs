using System.Security.Cryptography;
using System.Text.Json;

namespace Consul.Fast.Cluster.Tests.Certificates;

/// <summary>A rotation of the mesh CA takes several writes, and a restore can fall between any two of them.</summary>
public sealed class RestoredCaTests
{
    private const string Configuration = "/v1/connect/ca/configuration";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Restore_during_a_rotation_leaves_a_root_that_can_sign(bool generatesKey) => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent server = (await cluster.StartServersAsync(3, "-hcl=connect { enabled = true }"))[0];
        cluster.Network.MaxDelay = TimeSpan.FromMilliseconds(10);
        byte[] snapshot = (await server.Api.Get("/v1/snapshot")).Expect(200).Body;
        for (int delay = 0; delay <= 120; delay += 5)
        {
            Task rotation = server.Api.Put(Configuration, CreateRotation(generatesKey));
            await cluster.Delay(TimeSpan.FromMilliseconds(delay));
            (await server.Api.Put("/v1/snapshot", snapshot)).Expect(200);
            await rotation;

            // Cross-signing needs the active root's key.
            (await server.Api.Put(Configuration, CreateRotation(generatesKey))).Expect(200);
            (await server.Api.Put("/v1/snapshot", snapshot)).Expect(200);
        }
    });

    private static string CreateRotation(bool generatesKey)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        object config = generatesKey ? new { RotationID = Guid.NewGuid().ToString() } : new { PrivateKey = key.ExportECPrivateKeyPem() };
        return JsonSerializer.Serialize(new { Provider = "consul", Config = config });
    }
}

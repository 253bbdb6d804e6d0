using System.Security.Cryptography;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests responses that a client agent forwards from a server.</summary>
public sealed class ForwardingTests : IDisposable
{
    private readonly Cluster _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Truncated_snapshot_download_fails(bool byKilling)
    {
        Agent server = (await _cluster.ServersAsync(1))[0];
        Agent client = await _cluster.JoinedClientAsync("c1", server);
        // Write more data than the socket buffers along the path can hold.
        byte[] noise = RandomNumberGenerator.GetBytes(500_000);
        for (int i = 0; i < 100; i++) (await client.Api.Put($"/v1/kv/large/{i}", noise)).Expect(200);
        using var http = new HttpClient();
        await using Stream archive = await http.GetStreamAsync(new Uri($"http://{client.HttpAddress}/v1/snapshot"));

        if (byKilling)
        {
            await server.KillAsync();
        }
        else
        {
            string state = Directory.GetFiles(server.DataDir, "state.lz4", SearchOption.AllDirectories).Single();
            await using var file = new FileStream(state, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
            file.SetLength(file.Length - 1);
        }

        await Assert.ThrowsAnyAsync<IOException>(() => archive.CopyToAsync(Stream.Null));
    }
}

using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests.Released;

/// <summary>The Raft snapshots of a released version load in each of their layouts.</summary>
public sealed class ReleasedLayoutTests
{
    private const string Address = "127.0.39.12";

    private readonly ReleasedData _data = new("76ed4ae1/layouts");

    [Theory]
    [InlineData("both", 2)]
    [InlineData("pages", 1)]
    public async Task Every_snapshot_is_readable_and_the_server_has_all_keys(string server, int snapshotCount)
    {
        string[] snapshots = ListSnapshots(server);
        Assert.Equal(snapshotCount, snapshots.Length);
        // A server skips a snapshot that it cannot read, if its log covers that snapshot.
        foreach (string snapshot in snapshots)
        {
            CommandResult verify = await CommandResult.Create(["snapshot", "verify", snapshot]);
            Assert.True(verify.Exit == 0, $"{snapshot}: {verify}");
        }

        await AssertKeysAsync(server);
    }

    [Fact]
    public async Task Server_has_all_keys_without_its_newer_snapshot()
    {
        Directory.Delete(ListSnapshots("both")[^1], recursive: true);
        await AssertKeysAsync("both");
    }

    private string[] ListSnapshots(string server) =>
        [.. Directory.GetDirectories(_data.GetPath($"{server}/data/raft/snapshots")).Order(StringComparer.Ordinal)];

    private async Task AssertKeysAsync(string server)
    {
        using Agent agent = await _data.StartAsync($"{server}/data", Address);
        JsonObject recorded = _data.Read("facts.json")[server]!.AsObject();
        Assert.Equal(
            recorded.ToDictionary(static key => key.Key, static key => ((ulong)key.Value![0]!, (string)key.Value[1]!)),
            (await agent.Api.Get("/v1/kv/?recurse")).Expect(200).Json.EnumerateArray().ToDictionary(
                static entry => entry.GetProperty("Key").GetString()!,
                static entry => (entry.GetProperty("ModifyIndex").GetUInt64(), Hash(entry.GetProperty("Value").GetBytesFromBase64()))));

        static string Hash(byte[] value) => Convert.ToHexStringLower(SHA256.HashData(value))[..16];
    }
}

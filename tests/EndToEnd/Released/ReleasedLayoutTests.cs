using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests.Released;

/// <summary>The Raft snapshots of a released version load in each of their layouts.</summary>
public sealed class ReleasedLayoutTests
{
    private const string Address = "127.0.39.12";

    [Theory]
    [InlineData("76ed4ae1", "both", 2)]
    [InlineData("76ed4ae1", "pages", 1)]
    [InlineData("caab3c41", "both", 2)]
    [InlineData("caab3c41", "pages", 1)]
    [InlineData("a1effc89", "both", 2)]
    [InlineData("a1effc89", "pages", 1)]
    [InlineData("58c7cc4d", "both", 2)]
    [InlineData("58c7cc4d", "pages", 1)]
    public async Task Every_snapshot_is_readable_and_the_server_has_all_keys(string archive, string server, int snapshotCount)
    {
        var data = new ReleasedData($"{archive}/layouts");
        string[] snapshots = ListSnapshots(data, server);
        Assert.Equal(snapshotCount, snapshots.Length);
        // A server skips a snapshot that it cannot read, if its log covers that snapshot.
        foreach (string snapshot in snapshots)
        {
            CommandResult verify = await CommandResult.Create(["snapshot", "verify", snapshot]);
            Assert.True(verify.Exit == 0, $"{snapshot}: {verify}");
        }

        await AssertKeysAsync(data, server);
    }

    [Theory]
    [InlineData("76ed4ae1")]
    [InlineData("caab3c41")]
    [InlineData("a1effc89")]
    [InlineData("58c7cc4d")]
    public async Task Server_has_all_keys_without_its_newer_snapshot(string archive)
    {
        var data = new ReleasedData($"{archive}/layouts");
        Directory.Delete(ListSnapshots(data, "both")[^1], recursive: true);
        await AssertKeysAsync(data, "both");
    }

    private static string[] ListSnapshots(ReleasedData data, string server) =>
        [.. Directory.GetDirectories(data.GetPath($"{server}/data/raft/snapshots")).Order(StringComparer.Ordinal)];

    private static async Task AssertKeysAsync(ReleasedData data, string server)
    {
        using Agent agent = await data.StartAsync($"{server}/data", Address);
        JsonObject recorded = data.Read("facts.json")[server]!.AsObject();
        Assert.Equal(
            recorded.ToDictionary(static key => key.Key, static key => ((ulong)key.Value![0]!, (string)key.Value[1]!)),
            (await agent.Api.Get("/v1/kv/?recurse")).Expect(200).Json.EnumerateArray().ToDictionary(
                static entry => entry.GetProperty("Key").GetString()!,
                static entry => (entry.GetProperty("ModifyIndex").GetUInt64(), Hash(entry.GetProperty("Value").GetBytesFromBase64()))));

        static string Hash(byte[] value) => Convert.ToHexStringLower(SHA256.HashData(value))[..16];
    }
}

using System.IO.Compression;
using System.Text.Json;
using Consul.Fast.Consensus;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>
/// Replays random ACL and prepared query commands, and compares each result and the final state with those recorded from Consul's FSM.
/// </summary>
public sealed class RecordedResultTests
{
    [Fact]
    public void Each_command_is_accepted_or_rejected_as_in_Consul()
    {
        using var fixture = new StateFixture();
        int rejected = 0;
        foreach (JsonElement line in Lines())
        {
            if (line.TryGetProperty("state", out JsonElement state))
            {
                Assert.Equal(StateStreamText.Format(Convert.FromHexString(state.GetString()!)), StateStreamText.Format(fixture.Snapshot()));
                continue;
            }

            string expected = line.GetProperty("result").GetString()!;
            Assert.Equal(expected, GetText(fixture.ApplyRaw(Convert.FromHexString(line.GetProperty("data").GetString()!))));
            if (expected.StartsWith("error: ", StringComparison.Ordinal)) rejected++;
        }

        Assert.Equal((701ul, true), (fixture.Index, rejected > 200));
    }

    private static IEnumerable<JsonElement> Lines()
    {
        using FileStream file = File.OpenRead(Path.Combine(AppContext.BaseDirectory, "Vectors", "refusals.jsonl.gz"));
        using var reader = new StreamReader(new GZipStream(file, CompressionMode.Decompress));
        while (reader.ReadLine() is { } line) yield return JsonElement.Parse(line);
    }

    private static string GetText(object? result) => result switch
    {
        ApplyError error => "error: " + error.Message,
        LegacyAcl acl => JsonSerializer.Serialize(new { ID = acl.Id, acl.Name, acl.Type, acl.Rules, acl.CreateIndex, acl.ModifyIndex }),
        _ => JsonSerializer.Serialize(result),
    };
}

namespace Consul.Fast.Daemon.Tests.Mesh;

/// <summary>Replays config entry requests recorded from a Consul server.</summary>
public sealed class ConfigEntryConversationTests
{
    [Fact]
    public async Task Responses_match_Consul()
    {
        await using RecordedMesh mesh = await RecordedMesh.StartAsync(after: 13);
        Assert.Equal(30, await mesh.ReplayAsync("http-config-entries", rewrite: WithSingletonNames));
        Assert.Equal(88, await mesh.ReplayAsync("http-config-entries-errors", rewrite: static recorded => WithoutCas(WithValidFilter(recorded))));
        Assert.Equal(35, await mesh.ReplayAsync("http-gateway-entries"));
    }

    /// <summary>Consul 1.10 ignores the name when it writes or deletes the only entry of a kind.</summary>
    private static MeshExchange WithSingletonNames(MeshExchange recorded) => recorded with
    {
        Target = recorded.Target.Replace("/mesh/zzz", "/mesh/mesh", StringComparison.Ordinal)
            .Replace("/proxy-defaults/nope", "/proxy-defaults/global", StringComparison.Ordinal),
        Body = recorded.Body?.Replace("\"proxy-defaults\",\"Name\":\"other\"", "\"proxy-defaults\",\"Name\":\"global\"", StringComparison.Ordinal),
    };

    /// <summary>Consul 1.10 ignores the condition of a delete.</summary>
    private static MeshExchange WithoutCas(MeshExchange recorded) =>
        recorded.Method == "DELETE" ? recorded with { Target = recorded.Target.Replace("?cas=1", "", StringComparison.Ordinal) } : recorded;

    /// <summary>Consul 1.10 stores a malformed filter. The write must still happen, because later responses contain its index.</summary>
    private static MeshExchange WithValidFilter(MeshExchange recorded) =>
        recorded with { Body = recorded.Body?.Replace("\"Filter\":\"((\"", "\"Filter\":\"a == b\"", StringComparison.Ordinal) };
}

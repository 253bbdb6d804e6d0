using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests large responses that are shared by many blocking queries.</summary>
public sealed class SharedResponseTests(SharedAgent shared) : IClassFixture<SharedAgent>
{
    private readonly Api _api = shared.Agent.Api;

    [Fact]
    public async Task All_blocking_queries_on_a_large_tree_get_its_new_state()
    {
        const int Entries = 12, Readers = 20;
        byte[] value = new byte[300_000];
        for (int i = 0; i < Entries; i++) (await _api.Put($"/v1/kv/large/{i}", value)).Expect(200);
        for (int round = 0; round < 3; round++)
        {
            ulong index = (await _api.Get("/v1/kv/large/?recurse")).Expect(200).Index;
            Task<AgentResponse>[] waiting = [.. Enumerable.Range(0, Readers).Select(_ => _api.Get($"/v1/kv/large/?recurse&index={index}&wait=30s"))];
            (await _api.Put("/v1/kv/large/0", $"round {round}")).Expect(200);
            foreach (AgentResponse response in await Task.WhenAll(waiting))
            {
                JsonElement list = response.Expect(200).Json;
                Assert.Equal(Entries, list.GetArrayLength());
                Assert.Equal($"round {round}", System.Text.Encoding.UTF8.GetString(list[0].GetProperty("Value").GetBytesFromBase64()));
                Assert.True(response.Index > index);
            }
        }
    }
}

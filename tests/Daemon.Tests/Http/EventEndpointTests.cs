using System.Text.Json;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Http.Endpoints;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Tests.Pools;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Gossip.Wire;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Http;

public sealed class EventEndpointTests : IAsyncLifetime
{
    private const string First = "195ea425-2160-f911-2ada-a3b4cae3c958";
    private const string Second = "00000000-0000-0001-0000-000000000006";

    private readonly StubInternal _internals = new();
    private readonly UserEvents _events = new("n1", static () => [], execute: null, NullLogger.Instance);
    private HttpTestServer _server = null!;

    public async ValueTask InitializeAsync() =>
        _server = await HttpTestServer.StartAsync(new EventEndpoint(_internals.Calls, _events, TimeProvider.System, AgentAuthorization.Open).Map);

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    [Fact]
    public async Task Fired_event_is_sent_to_a_server_and_returned()
    {
        RawResponse response = await _server.SendRawAsync(
            "PUT", "/v1/event/fire/deploy%20x?node=n.*&service=we%2Bb&tag=v1&dc=dc2&token=t", "rev<42>");
        Assert.Equal(200, response.Status);
        Assert.Null(response.Header("X-Consul-Index"));
        string id = JsonElement.Parse(response.Body).GetProperty("ID").GetString()!;
        Assert.True(Guid.TryParseExact(id, "D", out _));
        Assert.Equal(
            $$"""{"ID":"{{id}}","Name":"deploy x","Payload":"cmV2PDQyPg==","NodeFilter":"n.*","ServiceFilter":"we+b","TagFilter":"v1","""
                + "\"Version\":1,\"LTime\":0}",
            response.Body);
        Assert.Equal(("dc2", "t", "deploy x", true),
            (_internals.Fired!.Datacenter, _internals.Fired.Token, _internals.Fired.Name, _internals.Fired.AllowStale));
        ConsulEventPayload sent = ConsulEventPayload.Decode(_internals.Fired.Payload)!;
        Assert.Equal(
            (id, "deploy x", "n.*", "we+b", "v1", 1L),
            (sent.Id, sent.Name, sent.NodeFilter, sent.ServiceFilter, sent.TagFilter, sent.Version));
        Assert.Equal("rev<42>"u8.ToArray(), sent.Payload.ToArray());
    }

    [Fact]
    public async Task Only_a_body_with_content_length_is_a_payload()
    {
        using var content = new StreamContent(new MemoryStream("ignored"u8.ToArray()));
        using var request = new HttpRequestMessage(HttpMethod.Put, "/v1/event/fire/e") { Content = content };
        request.Headers.TransferEncodingChunked = true;
        using HttpResponseMessage response = await _server.Client.SendAsync(request);
        Assert.Contains("\"Payload\":null,", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.True(ConsulEventPayload.Decode(_internals.Fired!.Payload)!.Payload.IsEmpty);
    }

    [Theory]
    [InlineData("/v1/event/fire/", 400, "Missing name")]
    [InlineData("/v1/event/fire/e?tag=x", 500, "Cannot provide tag filter without service filter")]
    [InlineData("/v1/event/fire/e?node=(", 500, "Invalid node filter: error parsing regexp: missing closing ): `(`")]
    [InlineData("/v1/event/fire/e?service=%5B", 500, "Invalid service filter: error parsing regexp: missing closing ]: `[`")]
    [InlineData("/v1/event/fire/e?service=a&tag=a**", 500,
        "Invalid tag filter: error parsing regexp: invalid nested repetition operator: `**`")]
    public async Task Invalid_event_is_rejected(string target, int status, string text)
    {
        RawResponse response = await _server.SendRawAsync("PUT", target);
        Assert.Equal((status, text), (response.Status, response.Body));
        Assert.Null(_internals.Fired);
    }

    [Theory]
    [InlineData("No path to datacenter", 500, "No path to datacenter")]
    [InlineData("rpc error making call: Permission denied", 403, "Permission denied")]
    [InlineData("ACL not found", 500, "ACL not found")]
    public async Task Server_errors_are_passed_through(string error, int status, string text)
    {
        _internals.Error = error;
        RawResponse response = await _server.SendRawAsync("PUT", "/v1/event/fire/e");
        Assert.Equal((status, text), (response.Status, response.Body));
    }

    [Fact]
    public async Task Empty_list_has_an_index()
    {
        RawResponse response = await _server.GetRawAsync("/v1/event/list");
        Assert.Equal((200, "[]", "1"), (response.Status, response.Body, response.Header("X-Consul-Index")));
        Assert.Null(response.Header("X-Consul-Knownleader"));
    }

    [Fact]
    public async Task List_returns_received_events_with_the_index_of_the_last()
    {
        Take(First, "deploy", "x"u8.ToArray());
        Take(Second, "other", default);
        RawResponse response = await _server.GetRawAsync("/v1/event/list?node=(&service=x&tag=y");
        Assert.Equal("7", response.Header("X-Consul-Index"));
        Assert.Equal(
            "[{\"ID\":\"195ea425-2160-f911-2ada-a3b4cae3c958\",\"Name\":\"deploy\",\"Payload\":\"eA==\",\"NodeFilter\":\"\","
                + "\"ServiceFilter\":\"\",\"TagFilter\":\"\",\"Version\":1,\"LTime\":4},"
                + "{\"ID\":\"00000000-0000-0001-0000-000000000006\",\"Name\":\"other\",\"Payload\":null,\"NodeFilter\":\"\","
                + "\"ServiceFilter\":\"\",\"TagFilter\":\"\",\"Version\":1,\"LTime\":4}]",
            response.Body);
        RawResponse named = await _server.GetRawAsync("/v1/event/list?name=deploy");
        Assert.Equal((0x195ea4252160f911UL ^ 0x2adaa3b4cae3c958UL).ToString(), named.Header("X-Consul-Index"));
        Assert.Single(JsonElement.Parse(named.Body).EnumerateArray());
        Assert.Equal("[]", (await _server.GetRawAsync("/v1/event/list?name=DEPLOY")).Body);
    }

    [Fact]
    public async Task Blocking_query_returns_on_the_next_event_with_that_name()
    {
        Task<RawResponse> waiting = _server.GetRawAsync("/v1/event/list?name=b&index=1&wait=60s");
        Take(First, "a", default);
        Assert.Equal("1", (await _server.GetRawAsync("/v1/event/list?name=b")).Header("X-Consul-Index"));
        Assert.False(waiting.IsCompleted);
        Take(Second, "b", default);
        RawResponse response = await waiting.WaitAsync(Until.Deadline);
        Assert.Equal("7", response.Header("X-Consul-Index"));
        Assert.Contains("\"Name\":\"b\"", response.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Blocking_query_times_out_and_a_different_index_does_not_block()
    {
        Take(Second, "b", default);
        Assert.Equal("7", (await _server.GetRawAsync("/v1/event/list?index=7&wait=20ms")).Header("X-Consul-Index"));
        Assert.Equal("7", (await _server.GetRawAsync("/v1/event/list?index=8&wait=60s")).Header("X-Consul-Index"));
    }

    [Theory]
    [InlineData("wait=x", "Invalid wait time")]
    [InlineData("index=x", "Invalid index")]
    [InlineData("index=-1", "Invalid index")]
    public async Task Invalid_blocking_parameters_are_rejected(string query, string text)
    {
        RawResponse response = await _server.GetRawAsync("/v1/event/list?" + query);
        Assert.Equal((400, text), (response.Status, response.Body));
    }

    private void Take(string id, string name, byte[]? payload) =>
        _events.Take(new UserPoolEvent(4, name, new ConsulEventPayload(id, name, payload).Encode(), CanCoalesce: false));
}

using System.Net.ServerSentEvents;
using System.Text.Json;

namespace Consul.Fast.Cluster.Tests.Faults;

/// <summary>An event of a stream, or the equivalent part of a <c>?changes</c> response.</summary>
/// <param name="Type">The event type, such as <c>resync</c> or <c>change</c>.</param>
/// <param name="Position">The event ID from which to resume; null if the event has none.</param>
/// <param name="Values">The values of the keys, or the first tag of the service instances; null for a deletion.</param>
internal sealed record FeedEvent(string Type, string? Position, string?[] Values);

/// <summary>Reads an event stream or a <c>?changes</c> query.</summary>
internal sealed class ChangeFeed(Round round, ApiRequest request)
{
    private bool IsStream => request.Path.StartsWith("stream/", StringComparison.Ordinal);

    public override string ToString() => request.Path;

    /// <summary>Passes events to a handler until the given time has passed, the stream ends, or a request fails.</summary>
    /// <param name="position">Null to start with a resync.</param>
    /// <returns>Whether the time has passed.</returns>
    public async Task<bool> ReadAsync(ClusterAgent agent, string? position, double seconds, Action<FeedEvent> handle)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(seconds), round.Cluster.Time);
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, round.Ended);
        round.History.Add($"{agent.Name}: {this} opens at {position}");
        try
        {
            if (IsStream) await StreamAsync(agent, position, Record, cancellation.Token);
            else await PollAsync(agent, position, Record, cancellation.Token);
        }
        catch (Exception ex) when (ApiClient.IsConnectionError(ex))
        {
            round.Ended.ThrowIfCancellationRequested();
            round.History.Add($"{agent.Name}: {this} ends: {ex.Message}");
        }

        return timeout.IsCancellationRequested;

        void Record(FeedEvent received)
        {
            round.History.Add($"{agent.Name}: {this} -> {received.Type} {received.Position} [{string.Join(", ", received.Values)}]");
            handle(received);
        }
    }

    private static async Task<HttpResponseMessage> OpenAsync(ClusterAgent agent, ApiRequest request, CancellationToken cancellation)
    {
        using HttpRequestMessage message = request.CreateMessage();
        HttpResponseMessage response = await agent.Http.SendAsync(message, HttpCompletionOption.ResponseHeadersRead, cancellation);
        if (response.IsSuccessStatusCode) return response;
        using (response)
            throw new HttpRequestException($"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync(cancellation)}");
    }

    private static string?[] ReadContents(JsonElement resync)
    {
        JsonElement rows = resync.TryGetProperty("Entries", out JsonElement keys) ? keys : resync.GetProperty("Instances");
        return [.. rows.EnumerateArray().Select(ReadValue)];
    }

    private static string?[] ReadChanges(JsonElement commit) =>
    [
        .. commit.GetProperty("Changes").EnumerateArray()
            .Select(change => ReadValue(change.TryGetProperty("Entry", out JsonElement key) ? key : change.GetProperty("Instance"))),
    ];

    private static string? ReadValue(JsonElement row) => row.ValueKind == JsonValueKind.Null ? null
        : row.TryGetProperty("Service", out JsonElement service) ? service.GetProperty("Tags")[0].GetString()
        : ApiResponse.DecodeValue(row);

    private async Task StreamAsync(ClusterAgent agent, string? position, Action<FeedEvent> handle, CancellationToken cancellation)
    {
        ApiRequest resumed = position is null ? request : request with { Header = ("Last-Event-ID", position) };
        using HttpResponseMessage response = await OpenAsync(agent, resumed, cancellation);
        Stream body = await response.Content.ReadAsStreamAsync(cancellation);
        await foreach (SseItem<string> item in SseParser.Create(body).EnumerateAsync(cancellation))
        {
            handle(new FeedEvent(item.EventType, item.EventId, item.EventType switch
            {
                "resync" => ReadContents(JsonElement.Parse(item.Data)),
                "change" => ReadChanges(JsonElement.Parse(item.Data)),
                _ => [],
            }));
        }
    }

    private async Task PollAsync(ClusterAgent agent, string? position, Action<FeedEvent> handle, CancellationToken cancellation)
    {
        while (true)
        {
            string query = position?.Split('-') is [string index, string view] ? $"&index={index}&view={view}&wait=5s" : "";
            using HttpResponseMessage response = await OpenAsync(agent, request with { Path = request.Path + query }, cancellation);
            JsonElement result = JsonElement.Parse(await response.Content.ReadAsByteArrayAsync(cancellation));
            position = $"{result.GetProperty("Index")}-{result.GetProperty("View")}";
            if (result.GetProperty("Resync").GetBoolean())
            {
                handle(new FeedEvent("resync", position, ReadContents(result)));
                continue;
            }

            foreach (JsonElement commit in result.GetProperty("Commits").EnumerateArray()) handle(new("change", null, ReadChanges(commit)));
            handle(new FeedEvent("position", position, []));
        }
    }
}

using System.Globalization;
using System.Net;
using System.Text.Json;

namespace Consul.Fast.Tests.Harness;

/// <summary>One block of a <c>text/event-stream</c> body. The type is empty for a keep-alive comment.</summary>
internal sealed record SseEvent(string Type, string? Id, string Data)
{
    public ulong Index => ulong.Parse(Id!.Split('-')[0], CultureInfo.InvariantCulture);

    /// <summary>The part of the ID after the index.</summary>
    public string View => Id!.Split('-')[1];

    public JsonElement Json => JsonElement.Parse(Data);

    public override string ToString() => $"{Type} {Id} {Data[..Math.Min(Data.Length, 500)]}";
}

/// <summary>Reads one stream of Server-Sent Events.</summary>
internal sealed class SseClient(HttpResponseMessage response, Stream body) : IDisposable
{
    private readonly StreamReader _lines = new(body);

    /// <summary>Sends the request with the client's default HTTP version, and asserts that the response is an event stream.</summary>
    /// <exception cref="HttpRequestException">The request failed, or the status is not 200.</exception>
    public static async Task<SseClient> OpenAsync(HttpClient http, string url, string? lastEventId = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, url) { Version = http.DefaultRequestVersion };
        if (lastEventId is not null) request.Headers.Add("Last-Event-ID", lastEventId);
        HttpResponseMessage response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        if (response.StatusCode != HttpStatusCode.OK)
        {
            using (response) throw new HttpRequestException(await response.Content.ReadAsStringAsync(), null, response.StatusCode);
        }

        Assert.Equal(http.DefaultRequestVersion, response.Version);
        Assert.Equal("text/event-stream", response.Content.Headers.ContentType?.MediaType);
        return new SseClient(response, await response.Content.ReadAsStreamAsync());
    }

    public string? FindHeader(string name) => response.Headers.TryGetValues(name, out IEnumerable<string>? values) ? values.Single() : null;

    /// <summary>Returns the next event or comment; null at the end of the stream.</summary>
    public async Task<SseEvent?> ReadBlockAsync()
    {
        using var deadline = new CancellationTokenSource(Until.Deadline);
        var block = new SseEvent("", null, "");
        while (await _lines.ReadLineAsync(deadline.Token) is { } line)
        {
            if (line.Length == 0) return block;
            block = line.Split(": ", 2) switch
            {
                ["event", string type] => block with { Type = type },
                ["id", string id] => block with { Id = id },
                ["data", string data] => block with { Data = data },
                ["", _] => block,
                _ => throw new InvalidDataException($"unexpected line: {line}"),
            };
        }

        return null;
    }

    /// <summary>Returns the next event, skipping comments; null at the end of the stream.</summary>
    public async Task<SseEvent?> ReadAsync()
    {
        SseEvent? block;
        do block = await ReadBlockAsync();
        while (block is { Type: "" });
        return block;
    }

    /// <summary>Returns the next event, and asserts its type.</summary>
    public async Task<SseEvent> ExpectAsync(string type)
    {
        SseEvent? next = await ReadAsync();
        Assert.True(next?.Type == type, $"expected a {type} event, but got {next?.ToString() ?? "the end of the stream"}");
        return next!;
    }

    public void Dispose()
    {
        _lines.Dispose();
        response.Dispose();
    }
}

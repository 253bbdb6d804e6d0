using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Extensions;

/// <summary>Sends requests with the current token, and turns every failure into a <see cref="ConsulAgentException"/>.</summary>
internal sealed class AgentClient : IDisposable
{
    /// <summary>The largest response or event.</summary>
    public const int MessageBytesMax = 64 * 1024 * 1024;

    private const int ErrorCharactersMax = 500;

    /// <summary>Keeps the segments <c>.</c> and <c>..</c>, which would otherwise select another key or endpoint.</summary>
    private static readonly UriCreationOptions s_verbatim = new() { DangerousDisablePathAndQueryCanonicalization = true };

    private static readonly HttpRequestOptionsKey<AgentSettings> s_settings = new(nameof(AgentSettings));

    private readonly Func<ConsulAgentOptions> _options;
    private readonly AgentVariables _variables;
    private readonly HttpClient _http;

    public AgentClient(Func<ConsulAgentOptions> options, TimeProvider time, IConfiguration? configuration = null, ILogger? logger = null)
    {
        _options = options;
        _variables = new AgentVariables(Environment.GetEnvironmentVariable, configuration, logger);
        Time = time;
        // Reading the settings here also reports invalid ones at startup.
        TimeSpan timeout = GetSettings().Timeout;
        var handler = new SocketsHttpHandler
        {
            // Neither a proxy nor the target of a redirect may receive the token.
            UseProxy = false,
            AllowAutoRedirect = false,
            ConnectTimeout = timeout,
            ConnectCallback = static (context, cancellation) =>
            {
                context.InitialRequestMessage.Options.TryGetValue(s_settings, out AgentSettings? settings);
                return AgentDialer.ConnectAsync(settings!, cancellation);
            },
        };
        _http = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan, MaxResponseContentBufferSize = MessageBytesMax };
    }

    public TimeProvider Time { get; }

    /// <summary>Escapes a key or an ID for use in a path. Slashes stay unchanged.</summary>
    public static string Escape(string text) => string.Join('/', text.Split('/').Select(Uri.EscapeDataString));

    /// <summary>Replaces the token in a text that came from the network.</summary>
    public static string Redact(string text, string? token) =>
        token is null ? text : text.Replace(token, "<hidden>", StringComparison.OrdinalIgnoreCase);

    public AgentSettings GetSettings() => new(_options(), _variables);

    /// <summary>Returns a response with a successful status, or one that the request accepts.</summary>
    public async Task<HttpResponseMessage> SendAsync(AgentRequest request, CancellationToken cancellation)
    {
        AgentSettings settings = GetSettings();
        string? token = request.Token ?? settings.ReadToken();
        using HttpRequestMessage message = CreateMessage(request, settings, token);
        TimeSpan limit = request.Timeout ?? settings.Timeout;
        using var timeout = new CancellationTokenSource(limit, Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        string failure = $"{request.Method} {settings}/v1/{request.Path} failed";
        try
        {
            HttpResponseMessage response = await _http.SendAsync(message, request.Completion, either.Token).ConfigureAwait(false);
            if (response.IsSuccessStatusCode || request.Accepts?.Invoke(response) == true) return response;
            using (response)
            {
                string reason = await ReadReasonAsync(response, token, either.Token).ConfigureAwait(false);
                throw new ConsulAgentException($"{failure} with status {(int)response.StatusCode}: {reason}", response.StatusCode);
            }
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new ConsulAgentException($"{failure}: the agent did not respond within {limit.TotalSeconds:0.#} s.")
            {
                IsTimeout = true,
            };
        }
        catch (Exception ex) when (ex is HttpRequestException or IOException or SocketException)
        {
            cancellation.ThrowIfCancellationRequested();
            string cause = DescribeCause(ex), redacted = Redact(cause, token);
            throw new ConsulAgentException($"{failure}: {redacted}", innerException: redacted == cause ? ex : null);
        }
    }

    public void Dispose() => _http.Dispose();

    private static HttpRequestMessage CreateMessage(AgentRequest request, AgentSettings settings, string? token)
    {
        // The scheme is always http, because AgentDialer adds TLS itself.
        Uri agent = settings.Address;
        var uri = new Uri($"http://{agent.Host}:{agent.Port}{agent.AbsolutePath.TrimEnd('/')}/v1/{request.Path}", in s_verbatim);
        var message = new HttpRequestMessage(request.Method, uri);
        message.Options.Set(s_settings, settings);
        if (request.Body is { } body) message.Content = new ReadOnlyMemoryContent(body);
        if (token is not null) message.Headers.Add("X-Consul-Token", token);
        if (settings.BasicAuth is not null) message.Headers.Authorization = new AuthenticationHeaderValue("Basic", settings.BasicAuth);
        if (request.LastEventId is not null) message.Headers.Add("Last-Event-ID", request.LastEventId);
        if (request.IdempotencyKey is not null) message.Headers.Add("Idempotency-Key", request.IdempotencyKey);
        return message;
    }

    private static async Task<string> ReadReasonAsync(HttpResponseMessage response, string? token, CancellationToken cancellation)
    {
        // Reads more than the message shows, so that the limit cannot cut through a token before it is redacted.
        byte[] buffer = new byte[16 * ErrorCharactersMax];
        Stream body = await response.Content.ReadAsStreamAsync(cancellation).ConfigureAwait(false);
        int length = await body.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, cancellation).ConfigureAwait(false);
        string text = Redact(Encoding.UTF8.GetString(buffer, 0, length), token);
        text = text[..Math.Min(text.Length, ErrorCharactersMax)].Trim();
        return text.Length > 0 ? text : response.StatusCode.ToString();
    }

    private static string DescribeCause(Exception error)
    {
        string text = error.Message;
        for (Exception? inner = error.InnerException; inner is not null; inner = inner.InnerException)
        {
            if (!text.Contains(inner.Message, StringComparison.Ordinal)) text += $" {inner.Message}";
        }

        return text;
    }
}

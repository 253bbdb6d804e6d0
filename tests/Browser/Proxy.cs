using System.Globalization;
using System.Net;
using System.Text;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Browser.Tests;

/// <summary>A reverse proxy in front of the agent that strips a path prefix. It can also return fake responses.</summary>
internal sealed class Proxy : IDisposable
{
    public const string Prefix = "/ops/consul";

    private readonly HttpListener _listener;
    private readonly HttpClient _client = new(new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false });
    private readonly string _agent;

    public Proxy(string agent)
    {
        _agent = agent;
        _listener = Listen();
        Root = _listener.Prefixes.Single().TrimEnd('/') + Prefix;
        _ = TakeAsync();
    }

    /// <summary>The proxy URL that maps to the agent's root.</summary>
    public string Root { get; }

    /// <summary>Returns a fake response for an API request, or null to forward the request to the agent.</summary>
    public Func<HttpListenerRequest, FakeResponse?> Handler { get; set; } = static _ => null;

    /// <summary>Runs before a request is forwarded.</summary>
    public Func<HttpListenerRequest, Task> Before { get; set; } = static _ => Task.CompletedTask;

    /// <summary>Runs after the agent has responded, before the response is sent to the browser.</summary>
    public Func<HttpListenerRequest, Task> After { get; set; } = static _ => Task.CompletedTask;

    /// <summary>Withholds the responses to all further blocking queries.</summary>
    public void HoldWatches() => After = static request => request.QueryString["index"] is null ? Task.CompletedTask : new TaskCompletionSource().Task;

    public void Dispose()
    {
        _listener.Close();
        _client.Dispose();
    }

    private static HttpListener Listen()
    {
        for (int attempt = 1; ; attempt++)
        {
            var listener = new HttpListener { Prefixes = { $"http://127.0.0.1:{Ports.Free()}/" } };
            try
            {
                listener.Start();
                return listener;
            }
            catch (HttpListenerException) when (attempt < 5)
            {
                // Another process bound the port after it was found to be free.
                listener.Close();
            }
        }
    }

    private async Task TakeAsync()
    {
        try
        {
            while (true) _ = PassAsync(await _listener.GetContextAsync());
        }
        catch (Exception end) when (end is HttpListenerException or ObjectDisposedException)
        {
            // The test is over.
        }
    }

    private async Task PassAsync(HttpListenerContext context)
    {
        HttpListenerRequest request = context.Request;
        // HttpListener sends its own response when it closes an idle connection, and a racing request would mistake that for the agent's.
        context.Response.KeepAlive = false;
        try
        {
            string target = request.RawUrl!;
            if (!target.StartsWith(Prefix + "/", StringComparison.Ordinal)) await SendAsync(context, new FakeResponse(404, "outside"));
            else if (target.Contains("/v1/", StringComparison.Ordinal) && Handler(request) is { } own)
                await SendAsync(context, own);
            else await ForwardAsync(context, target[Prefix.Length..]);
        }
        catch (Exception ex) when (ex is HttpListenerException or HttpRequestException or OperationCanceledException or ObjectDisposedException)
        {
            context.Response.Abort();
        }
    }

    private async Task ForwardAsync(HttpListenerContext context, string target)
    {
        HttpListenerRequest request = context.Request;
        Uri.TryCreate(_agent + target, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true }, out Uri? address);
        using var forwarded = new HttpRequestMessage(new HttpMethod(request.HttpMethod), address);
        if (request.HasEntityBody) forwarded.Content = new StreamContent(request.InputStream);
        if (request.Headers["X-Consul-Token"] is { } token) forwarded.Headers.Add("X-Consul-Token", token);
        await Before(request);
        using HttpResponseMessage response = await _client.SendAsync(forwarded);
        await After(request);
        context.Response.StatusCode = (int)response.StatusCode;
        foreach ((string name, IEnumerable<string> values) in response.Headers.Concat(response.Content.Headers))
        {
            if (name is not ("Transfer-Encoding" or "Content-Length")) context.Response.Headers[name] = string.Join(", ", values);
        }

        byte[] body = await response.Content.ReadAsByteArrayAsync();
        context.Response.ContentLength64 = body.Length;
        await context.Response.OutputStream.WriteAsync(body);
        context.Response.Close();
    }

    private static async Task SendAsync(HttpListenerContext context, FakeResponse response)
    {
        byte[] body = Encoding.UTF8.GetBytes(response.Body);
        context.Response.StatusCode = response.Status;
        context.Response.ContentType = response.Status == 200 ? "application/json" : "text/plain";
        if (response.Index > 0) context.Response.Headers["X-Consul-Index"] = response.Index.ToString(CultureInfo.InvariantCulture);
        context.Response.ContentLength64 = body.Length;
        await context.Response.OutputStream.WriteAsync(body);
        context.Response.Close();
    }
}

/// <summary>A fake response, returned instead of the agent's.</summary>
internal sealed record FakeResponse(int Status, string Body, int Index = 0);

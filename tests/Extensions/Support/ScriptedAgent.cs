using System.Threading.Channels;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Extensions.Tests;

/// <summary>A server whose responses a test writes, for behavior that a healthy agent does not show.</summary>
internal sealed class ScriptedAgent : IAsyncDisposable
{
    private readonly Channel<Exchange> _requests = Channel.CreateUnbounded<Exchange>();
    private WebApplication _app = null!;

    public string Address => _app.Urls.Single();

    public static async Task<ScriptedAgent> StartAsync()
    {
        var agent = new ScriptedAgent();
        agent._app = await WebApps.CreateBuilder().StartAsync(app => app.Run(agent.ServeAsync));
        return agent;
    }

    public Task<Exchange> AcceptAsync() => _requests.Reader.ReadAsync().AsTask().WaitAsync(Until.Deadline);

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private async Task ServeAsync(HttpContext context)
    {
        var exchange = new Exchange(context);
        using CancellationTokenRegistration registration = context.RequestAborted.Register(exchange.End);
        _requests.Writer.TryWrite(exchange);
        await exchange.Ended;
    }

    internal sealed class Exchange(HttpContext context)
    {
        private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public string Target { get; } = $"{context.Request.Method} {context.Request.Path}{context.Request.QueryString}";

        public Dictionary<string, string> Headers { get; } =
            context.Request.Headers.ToDictionary(static header => header.Key, static header => header.Value.ToString());

        /// <summary>Completes when either side has ended the exchange.</summary>
        public Task Ended => _ended.Task;

        public Task SendEventsAsync(string text)
        {
            if (!context.Response.HasStarted) context.Response.ContentType = "text/event-stream";
            return context.Response.WriteAsync(text);
        }

        public async Task RespondAsync(int status, string body = "", (string Name, string Value)? header = null)
        {
            context.Response.StatusCode = status;
            if (header is var (name, value)) context.Response.Headers[name] = value;
            await context.Response.WriteAsync(body);
            End();
        }

        public void Abort() => context.Abort();

        public void End() => _ended.TrySetResult();
    }
}

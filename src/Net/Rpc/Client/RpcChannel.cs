using System.IO.Pipelines;
using System.Net;
using System.Runtime.CompilerServices;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Net.Rpc;

/// <summary>
/// Serves the RPCs of one stream sequentially. The loop runs on the thread that delivers the data; inline methods stay on that thread, and
/// other methods move to the thread pool.
/// </summary>
internal sealed class RpcChannel
{
    private readonly RpcServer _server;
    private readonly IRpcStream _stream;
    private readonly PipeReader _input;
    private readonly PipeWriter _output;
    private readonly RpcMessageReader _reader;
    private readonly RpcCall _call;
    private readonly IPEndPoint _remote;
    private readonly SendShare _replies;
    private ThreadPoolHop? _hop;
    private RpcMethod? _method;
    private byte[]? _unknownName;
    private string? _rejection;
    private ulong _seq;
    private bool _hasHeader;
    private bool _over;
    private bool _reset;

    public RpcChannel(RpcServer server, IRpcStream stream, IPEndPoint remote, SendShare replies)
    {
        _replies = replies;
        _server = server;
        _stream = stream;
        _remote = remote;
        _input = stream.Input;
        _output = stream.Output;
        _reader = new RpcMessageReader(_input);
        _call = new RpcCall(stream, _reader, _output, remote, replies, server.Stopping);
    }

    /// <summary>Link in the server's channel list, guarded by the server's lock.</summary>
    internal RpcChannel? Next { get; set; }

    internal RpcChannel? Previous { get; set; }

    /// <inheritdoc cref="RpcCall.IsReplyDue"/>
    internal bool IsReplyDue => _call.IsReplyDue;

    /// <summary>The caller and method of the RPC that is blocking, if any. Another thread may read an outdated value.</summary>
    internal (IPAddress Caller, string Method)? BlockingCall =>
        _call is { IsBlocking: true, HasReply: false } && _method is { } method ? (_remote.Address, method.Name) : null;

    /// <summary>The result of <see cref="TakeRequest"/>.</summary>
    private enum Step
    {
        Wait,
        Run,
        Reject,
        Close,
    }

    private bool IsIdle => !_hasHeader && !_reader.HasPending;

    /// <summary>Serves RPCs until either side closes the stream. Never throws.</summary>
    public async Task RunAsync()
    {
        try
        {
            while (true)
            {
                switch (TakeRequest())
                {
                    case Step.Wait:
                        if (_server.IsClosed && IsIdle) return;
                        _call.IsReplyDue = !IsIdle;
                        _reader.Accept(await _input.ReadAsync().ConfigureAwait(false));
                        continue;
                    case Step.Reject:
                        _call.Reject(_rejection!);
                        _server.OnRequestError(_remote, _rejection!);
                        break;
                    case Step.Run when !_server.TryAccept():
                        _call.Fail(RpcServer.StoppingError);
                        break;
                    case Step.Run when !_server.TryBegin(_remote):
                        _call.Fail(RpcErrors.Overloaded(_server.Settings.MaxInFlight));
                        break;
                    case Step.Run:
                        RpcMethod method = _method!;
                        if (!RunsInline(method)) await (_hop ??= new ThreadPoolHop());
                        try
                        {
                            await method.InvokeAsync(_call).ConfigureAwait(false);
                            if (!_call.HasReply) OnDefect(method, new InvalidOperationException("The call was not answered."));
                        }
                        catch (Exception exception)
                        {
                            OnDefect(method, exception);
                        }
                        finally
                        {
                            _server.End();
                        }

                        break;
                    default:
                        return;
                }

                if (_over || _stream.IsBroken) return;
                _reader.Release();
                if (_call.TakeSplitReply() is { } split && !await WritePartsAsync(split).ConfigureAwait(false)) return;
                FlushResult flushed = await FlushAsync(_call.TakeHeldBytes()).ConfigureAwait(false);
                if (flushed.IsCompleted || _call.ClosesStream) return;
            }
        }
        catch (Exception exception)
        {
            // Connection errors are expected; any other exception must be logged so that it is not lost in the task.
            if (CloseReason.IsLoss(exception))
                RpcLog.StreamClosed(_server.Logger, exception.Message, _remote);
            else RpcLog.StreamDefect(_server.Logger, _remote, exception);
            _reset = true;
        }
        finally
        {
            End();
        }
    }

    /// <summary>Wakes an idle channel so that it notices that the server has closed. Thread safe.</summary>
    public void Wake() => _input.CancelPendingRead();

    /// <summary>Aborts the channel, even during an RPC. Thread safe.</summary>
    public void Abort() => _stream.Reset();

    /// <summary>Sends a reply as fast as the peer reads it. Returns false if the stream ends.</summary>
    private async Task<bool> WritePartsAsync(SplitReply reply)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            await _replies.WaitForTurnAsync(ended.Task).ConfigureAwait(false);
            while (reply.Remaining > 0)
            {
                // The encoding must not delay the other streams of the connection's read loop.
                await (_hop ??= new ThreadPoolHop());
                if (_stream.IsBroken) return false;
                if ((await SendAsync(_replies.HoldPart(reply), reply).ConfigureAwait(false)).IsCompleted) return false;
            }

            return true;
        }
        finally
        {
            ended.SetResult();
        }
    }

    private ValueTask<FlushResult> FlushAsync(long heldBytes) => heldBytes == 0 ? _output.FlushAsync() : SendAsync(heldBytes, split: null);

    /// <summary>Sends bytes that count against the connection's share, and releases them once they have left the stream's queue.</summary>
    /// <param name="split">Supplies the bytes; null if they have been written already.</param>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    private async ValueTask<FlushResult> SendAsync(long heldBytes, SplitReply? split)
    {
        try
        {
            split?.WritePart(_output, heldBytes);
            return await _stream.SendAllAsync().ConfigureAwait(false);
        }
        finally
        {
            _replies.Release(heldBytes);
        }
    }

    private bool RunsInline(RpcMethod method) =>
        method.Scheduling == RpcScheduling.Inline && _call.Body.Length <= _server.Settings.InlineRequestBytesMax;

    private Step TakeRequest()
    {
        ReadOnlyMemory<byte> message;
        if (!_hasHeader)
        {
            RpcReadStatus header = _reader.Read(RpcHeaders.BytesMax, out message);
            if (header == RpcReadStatus.NeedMore) return Step.Wait;
            if (header != RpcReadStatus.Message || !TakeHeader(message.Span)) return CloseWith(header);
        }

        RpcReadStatus body = _reader.Read(_server.Settings.MaxRequestBytes, out message);
        if (body == RpcReadStatus.NeedMore) return Step.Wait;
        _hasHeader = false;
        _call.Begin(_seq, _unknownName ?? _method!.Encoded.EncodedField, message);
        if (_rejection is null && body == RpcReadStatus.Message) return Step.Run;
        _rejection ??= body switch
        {
            RpcReadStatus.TooLarge => RpcErrors.RequestTooLarge(_server.Settings.MaxRequestBytes),
            RpcReadStatus.Malformed => RpcErrors.UndecodableBody([]),
            _ => RpcErrors.EndOfFile,
        };
        return Step.Reject;
    }

    private bool TakeHeader(ReadOnlySpan<byte> value)
    {
        if (!RpcHeaders.TryReadRequest(value, out _seq, out ReadOnlySpan<byte> name)) return false;
        _method = _server.Registry.Find(name);
        if (_method is null)
        {
            _rejection = _server.Registry.DescribeUnknown(name);
            _unknownName = RpcName.Encode(name);
        }

        _hasHeader = true;
        _reader.Release();
        return true;
    }

    /// <summary>Closes the stream without a reply, because there is no valid header to reply to.</summary>
    private Step CloseWith(RpcReadStatus status)
    {
        if (status == RpcReadStatus.End) return Step.Close;
        string reason = status switch
        {
            RpcReadStatus.Truncated => _stream.Failure ?? RpcErrors.EndOfFile,
            RpcReadStatus.TooLarge => "request header too large",
            _ => "rpc: server cannot decode request",
        };
        if (status == RpcReadStatus.Truncated) RpcLog.StreamClosed(_server.Logger, reason, _remote);
        else _server.OnRequestError(_remote, reason);
        return Step.Close;
    }

    private void OnDefect(RpcMethod method, Exception exception)
    {
        if (exception is OperationCanceledException && (_server.Stopping.IsCancellationRequested || _stream.IsBroken))
        {
            // The caller sees EOF and may retry on another server.
            _over = true;
            return;
        }

        RpcLog.MethodDefect(_server.Logger, method.Name, _remote, exception);
        // A partial reply cannot be undone; resetting the stream is the only way to signal that it is incomplete.
        if (_call.HasReply) _over = _reset = true;
        else _call.Reject(RpcErrors.Internal(method.Name));
    }

    private void End()
    {
        _server.Remove(this);
        _replies.Release(_call.TakeHeldBytes());
        _reader.Close();
        _input.Complete();
        if (_reset) _stream.Reset();
        else _stream.Close();
        _stream.Release();
    }
}

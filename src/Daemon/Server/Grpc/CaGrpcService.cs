using Consul.Fast.Daemon.Grpc;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Forwarding;
using Consul.Fast.Net.Http2;
using Consul.Fast.Net.Protobuf;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Grpc;

/// <summary>The public <c>ConnectCAService</c>, for programs that join the mesh without an agent. Thread safe.</summary>
internal sealed class CaGrpcService(IServerContext server, LeaderGate gate, GrpcCallers callers, ServerRoutes routes)
{
    private const string Prefix = "/hashicorp.consul.connectca.ConnectCAService/";

    /// <summary>A watch needs a timeout. When it expires, the roots are only read again.</summary>
    private static readonly TimeSpan s_watchTimeout = TimeSpan.FromHours(1);

    public void AddTo(GrpcRouter router) => router
        .Add(Prefix + "WatchRoots", (stream, _) => WatchRootsAsync(stream))
        .Add(Prefix + "Sign", GrpcSignRequestProtobuf.Read, SignAsync)
        .Restrict(Prefix + "Sign");

    /// <returns>Null until the CA has been initialized.</returns>
    private static byte[]? EncodeRoots(ClusterState state, WatchSet watches)
    {
        IReadOnlyList<CARoot> roots = state.CaRoots(watches).Value;
        if (state.CaConfiguration(watches) is not { } configuration || roots.Count == 0) return null;
        var writer = new ProtobufWriter();
        writer.WriteText(1, roots.FirstOrDefault(static root => root.Active)?.Id ?? "");
        writer.WriteText(2, new SpiffeSigning(configuration.ClusterId).Host);
        ProtobufParts.WriteList(writer, 3, roots, WriteRoot);
        return GrpcFrame.Wrap(writer.Written);
    }

    /// <summary>Writes the public fields of a root.</summary>
    private static void WriteRoot(ProtobufWriter writer, CARoot root)
    {
        writer.WriteText(1, root.Id);
        writer.WriteText(2, root.Name);
        writer.WriteUInt64(3, root.SerialNumber);
        writer.WriteText(4, root.SigningKeyId);
        writer.WriteText(5, root.RootCert);
        ProtobufParts.WriteStrings(writer, 6, root.IntermediateCerts);
        writer.WriteFlag(7, root.Active);
        if (root.RotatedOutAt.IsZero) return;
        int timestamp = writer.Begin(8);
        writer.WriteInt64(1, new DateTimeOffset(root.RotatedOutAt.ToUtc()).ToUnixTimeSeconds());
        writer.WriteInt32(2, root.RotatedOutAt.Nanoseconds);
        writer.End(timestamp);
    }

    private static GrpcStatus ToStatus(string error, string csr) => error switch
    {
        _ when RpcErrors.IsPermissionDenied(error) => new(GrpcCode.PermissionDenied, error),
        _ when RpcErrors.IsTokenNotFound(error) => new(GrpcCode.Unauthenticated, error),
        _ when ConnectCaMethods.IsRateLimited(error) => new(GrpcCode.ResourceExhausted, error),
        _ when IsWrongIdentity(error) || !IsWellFormed(csr) => new(GrpcCode.InvalidArgument, error),
        _ => GrpcErrors.ToStatus(error, GrpcCode.Internal),
    };

    private static bool IsWrongIdentity(string error) => error.Contains("SPIFFE ID in CSR", StringComparison.Ordinal);

    private static bool IsWellFormed(string csr)
    {
        try
        {
            return SigningRequest.Read(csr).ReadIdentity() is not null;
        }
        catch (CertificateException)
        {
            return false;
        }
    }

    /// <summary>Sends the roots as soon as there are any, and again after each change, until the token becomes invalid.</summary>
    private async ValueTask<GrpcStatus> WatchRootsAsync(Http2Stream stream)
    {
        if (!server.Config.Connect.Enabled) return GrpcErrors.ToStatus(PrimaryRouting.MeshDisabled);
        if ((routes.Requests.Admit(RequestClass.Read, stream.Path) ?? await gate.AwaitStaleAsync(stream.Aborted)) is { } rejection)
            return GrpcErrors.ToStatus(rejection, GrpcCode.Unavailable);
        byte[] sent = [];
        return await callers.WatchAsync(stream, async wake =>
        {
            var watches = new WatchSet();
            (ulong version, byte[]? roots) = ReadRoots(watches);
            if (roots is not null && !roots.AsSpan().SequenceEqual(sent)) await stream.WriteAsync(sent = roots);
            await server.Store.Watches.WaitAsync(watches, version, s_watchTimeout, wake);
        });
    }

    /// <summary>A separate method, so that a waiting stream does not keep an old state in memory.</summary>
    private (ulong Version, byte[]? Roots) ReadRoots(WatchSet watches)
    {
        ClusterState state = server.Store.Current;
        return (state.Version, EncodeRoots(state, watches));
    }

    private async ValueTask<GrpcStatus> SignAsync(Http2Stream stream, GrpcSignRequest request)
    {
        if (request.Csr.Length == 0) return new GrpcStatus(GrpcCode.InvalidArgument, "CSR is required");

        // Signing must not stall the connection's read loop.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        RpcResult<IssuedCert> signed = await routes.Others.CallAsync(
            ConnectCaMethods.Sign,
            new CASignRequest { Datacenter = server.Datacenter, Csr = request.Csr, Token = stream.FindHeader(GrpcRouter.TokenHeader) });
        return signed.Error is { } error
            ? ToStatus(error, request.Csr)
            : await GrpcRouter.ReplyAsync(stream, signed.Value, static (writer, issued) => writer.WriteText(2, issued.CertPem));
    }
}

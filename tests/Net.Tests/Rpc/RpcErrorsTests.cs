using Consul.Fast.Net.Rpc;

namespace Consul.Fast.Net.Tests.Rpc;

public sealed class RpcErrorsTests
{
    [Theory]
    [InlineData("EOF", true)]
    [InlineData("rpc error making call: EOF", true)]
    [InlineData("rpc error making call: rpc error making call: EOF", true)]
    [InlineData("rpc error getting client: failed to start stream: session shutdown", true)]
    [InlineData("rpc error making call: stream closed", true)]
    [InlineData("rpc error making call: unexpected EOF", false)]
    [InlineData("rpc error making call: connection reset", false)]
    [InlineData("EOF in a text", false)]
    [InlineData("Permission denied", false)]
    public void Lost_connections_are_detected_by_error_message(string error, bool lost) => Assert.Equal(lost, RpcErrors.IsEofLike(error));

    [Theory]
    [InlineData("rpc error making call: No cluster leader", true, true)]
    [InlineData("raft apply failed: please resubmit call for rechunking", true, true)]
    [InlineData("rpc error making call: EOF", true, false)]
    [InlineData("node is not the leader", false, false)]
    [InlineData("rpc error making call: Permission denied", false, false)]
    public void Calls_are_retried_only_when_safe(string error, bool read, bool write)
    {
        Assert.Equal(read, RpcErrors.CanRetry(isRead: true, error));
        Assert.Equal(write, RpcErrors.CanRetry(isRead: false, error));
    }

    [Theory]
    [InlineData("rpc error making call: Permission denied: lacks 'key:read' on \"a\"", true)]
    [InlineData("failed to read \"a\\\"b\": Permission denied on \"c\"", true)]
    [InlineData("failed to read a\"b: Permission denied", true)]
    [InlineData("Requested token does not exist: ACL not found", true)]
    [InlineData("invalid name \"Permission denied\"", false)]
    [InlineData("invalid name \"a\\\" ACL not found\"", false)]
    public void Denials_count_outside_of_quotes(string error, bool denied) => Assert.Equal(denied, RpcErrors.IsAclDenied(error));
}

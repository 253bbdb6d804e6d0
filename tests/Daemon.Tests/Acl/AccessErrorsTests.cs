using Consul.Fast.Daemon.Acl;

namespace Consul.Fast.Daemon.Tests.Acl;

public sealed class AccessErrorsTests
{
    [Theory]
    [InlineData("ACL support disabled", true)]
    [InlineData("rpc error making call: ACL support disabled", true)]
    [InlineData("rpc error making call: rpc error making call: ACL support disabled", true)]
    [InlineData("rpc error making call: invalid token: ACL support disabled", false)]
    [InlineData("invalid token: rpc error making call: ACL support disabled", false)]
    [InlineData("ACL support disabled is not a UUID", false)]
    public void Only_the_whole_message_turns_off_ACL_checks(string error, bool expected) => Assert.Equal(expected, AccessErrors.IsDisabled(error));
}

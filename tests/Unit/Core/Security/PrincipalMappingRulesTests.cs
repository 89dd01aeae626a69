using ActorBroker.Core.Security;

namespace ActorBroker.Tests.Unit.Core.Security;

public sealed class PrincipalMappingRulesTests
{
    /// <summary>The example of KIP-371.</summary>
    private const string Example =
        "RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/, RULE:^CN=(.*?),OU=(.*?),O=(.*?),L=(.*?),ST=(.*?),C=(.*?)$/$1@$2/L,"
        + "RULE:^.*[Cc][Nn]=([a-zA-Z0-9.]*).*$/$1/U,DEFAULT";

    [Theory]
    [InlineData("CN=serviceuser,OU=ServiceUsers,O=Unknown,L=Unknown,ST=Unknown,C=Unknown", "serviceuser")]
    [InlineData("CN=adminUser,OU=Admin,O=Unknown,L=Unknown,ST=Unknown,C=Unknown", "adminuser@admin")]
    [InlineData("OU=x,CN=bob", "BOB")]
    [InlineData("OU=x", "OU=x")]
    public void The_first_rule_that_matches_counts(string subject, string user) =>
        Assert.Equal(user, PrincipalMappingRules.Parse(Example).Map(subject));

    [Fact]
    public void A_subject_may_match_no_rule()
    {
        var rules = PrincipalMappingRules.Parse("RULE:CN=(\\w+)/$1/");
        Assert.Equal("bob", rules.Map("CN=bob"));
        Assert.Null(rules.Map("CN=bob,OU=x"));
    }

    [Fact]
    public void A_pattern_that_needs_too_long_refuses_the_subject_and_leaves_it_to_no_later_rule() =>
        Assert.Null(PrincipalMappingRules.Parse("RULE:(a+)+b/x/,DEFAULT").Map(new string('a', 60)));

    [Theory]
    [InlineData("CN=x")]
    [InlineData("RULE:a/b")]
    [InlineData("RULE:(/b/")]
    [InlineData("DEFAULT;DEFAULT")]
    public void A_malformed_rule_is_refused(string text) => Assert.Throws<FormatException>(() => PrincipalMappingRules.Parse(text));
}

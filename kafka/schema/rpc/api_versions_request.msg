request ApiVersionsRequest key=18 valid=0-5 flexible=3+
  ClientSoftwareName string 3+ ignorable
  ClientSoftwareVersion string 3+ ignorable
  ClusterId string 5+ null=5+ default=null ignorable
  NodeId int32 5+ default=-1 ignorable
  # Only Penstock has this tag. See docs/adr/0032-health-reports.md.
  Health HealthReport 3+ tag=10000@3+ ignorable
    NodeId int32 3+ default=-1
    IncarnationId uuid 3+
    ReactorStallMs int32 3+
    DiskWaitMs int32 3+
    WriteLatencyMs int32 3+ default=-1
    SilentBrokers []BrokerWait 3+
    UnreachableLeaders []BrokerWait 3+
    UnreachedBrokers []int32 3+ tag=10000@3+ ignorable
    HeardLeaders []BrokerWait 3+ tag=10001@3+ ignorable
    CanHandOver bool 3+ default=false tag=10002@3+ ignorable
    ReadyHandovers []int64 3+ tag=10003@3+ ignorable
    MarksVersion int64 3+ default=-1 tag=10004@3+ ignorable
    HasMarks bool 3+ default=false tag=10005@3+ ignorable
    Marks []MarkedTopic 3+ tag=10006@3+ ignorable
      TopicId uuid 3+
      Partitions []int32 3+
    IsDiskFull bool 3+ default=false tag=10007@3+ ignorable
    BusyTopics []uuid 3+ tag=10008@3+ ignorable
  struct BrokerWait 3+
    BrokerId int32 3+
    Ms int32 3+
    MarksVersion int64 3+ default=-1 tag=10000@3+ ignorable

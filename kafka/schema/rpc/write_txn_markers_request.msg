request WriteTxnMarkersRequest key=27 valid=1-2 flexible=1+
  Markers []WritableTxnMarker 0+
    ProducerId int64 0+ entity=producerId
    ProducerEpoch int16 0+
    TransactionResult bool 0+
    Topics []WritableTxnMarkerTopic 0+
      Name string 0+ entity=topicName
      PartitionIndexes []int32 0+
    CoordinatorEpoch int32 0+
    TransactionVersion int8 2+ default=0 ignorable
    CommitTimeMs int64 1+ default=-1 tag=10000@1+ ignorable

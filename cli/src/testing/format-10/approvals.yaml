    - name: roastery-sum
      actor: roastery
      usage: analytics
      sql: |
        -- Spend by age
        SELECT age_group, sum(spend) AS cents FROM retail.purchase GROUP BY 1 ORDER BY 1
      digest: 0bf26e3db8c4da2af4304b2d2e43815570ee488c2b2e638398a0125605888cb8
      plan: H4sIAAAAAAACA92TTW6DMBCF7zJrVEH5KbDuAbrPRGhiBoJqbIrtZIG4e4VN1SbKosuq3nnsefO9Z3kB8yHfJCmoYUFo9UiDQqgRZrY0yKfJzeJMhhGirSbJDloZhPqwIAgt3Rh2CNRz08/aTf6qmVi1CMcIQU9e0AhSCOtWMZYsj6zsl1A7jKzMT2WWctd1quW5yXIvm+UNqbbRF54RIuWk3PQuJB0j1AuCopH9uFucnSEAI6weY1CTswh1HCG8DxvuhulGExwIkty+6qvamcJJfYi33isP/XlrToKj/WxBkKx6e/ZaSZjdBbQuBDuxniQjrLcq0S9ajRt9+ZHfPfBHXu9w/ai/mLjUxrD5TnvDvWGP/QqB/9vXOa4QgSBLUveOoV7uvyLU8FyJMqWiLNM2PiVFdsoLTqhMX06cEMcsKhaZKChNE6Yqzasi7oSo0pbjLC66Ctb1E27dZfH6AwAA
    - name: roastery-left-join
      actor: roastery
      usage: analytics
      sql: |
        SELECT coalesce(k.clicked, 'no'), count(*)
        FROM ads LEFT JOIN (SELECT subject, 'yes' AS clicked FROM clicks) k USING (subject)
        GROUP BY 1
      digest: 8b370495840d4977184191eb417be5bb73998da9940ad477715ec3c234e806de
      plan: H4sIAAAAAAACA6VVy5KbMBD8lzlTKQQSr3M+IPeVKyWEwNoVEgERZ8vlf08hwRr8WHuTG3p0z0xPDzrC8Ev9UExDAUcKlWmZ1BQKCr2wTKpvrBooBNNSMSuNHigUL0cK3Kix9atdQMF0DjRwpimcggcXAgqWlUqsA3El+dtwGyx1N1oKBToTdb15FdzO91nT9KJhVlxBooDCm3i/zOMD8HnA+F5AJerpPAwotMzyvajcpZ/zArsajb6I+mqkr76XzX7C4zUZCSgo2crpO8G38F1vqnHKIaDQMdkvUf033lBHjnopJDmT1FJZ0bu7h73opyZMCvbN0lrNWnHNO6O9UIvsZ9CX8auytLHXhGeWraaPaNZN1tV2w/QUTjcMc6RQ65l31F7fc/zeHIaZ54uuWq5n/6S+j3tH+o89PVg2p2zfOw+V2opmjvKbqdHvJnirRmNvq7EuNH+u0PsE5L/mD6EHA4juTWD65ASi7Zyg+FGrrnyZ3uyRE3qwzIpWaPvx11Sy61ym65jTrB/EktApoFDJVuhh/bsVSrnvyeYUdqvGbu3zqS+s+GM3ptCjUo/tdAXzSay9xA1TYuBiqXypLZ3aL7XvzTC23tADZ0pU381Bz1n7k+Il3G2lcCLOZ67purF7x4W86rUXYJ7eTphOOUttBX0COg/+BXLnMnBv1az+xWu1O0EAnFmmTDMKKI6rdxMKqKOSY15xjMssSeI4y6IKl0nJSlTVJEQiCcs6TBDPCUYlFoLkFUElKfOE5DEiEGwDQgFxmKU14iETLOZpkmdxWOMIl1yQknGckwilMScVTkkZk4yEiOcpSwkjOIpwyuF0+gumNCx/9QcAAA==
    - name: roastery-prices
      actor: roastery
      usage: marketing
      study: |
        name: prices
        title: What households pay
        purpose: Do young households buy coffee more often?
        usage: marketing
        budget: 20%
        cohort:
          sql: |
            SELECT subject, bool_or(age_group = 'under_45') AS young, bool_or(product_group = 'coffee') AS coffee
            FROM retail.purchase GROUP BY subject
        steps:
          crude: { kind: comparison, by: young, outcome: coffee }
          households:
            kind: sql
            sql: SELECT young, count(*) AS households FROM cohort GROUP BY 1 ORDER BY 1
      digest: 4b43b33fabd2f79b562aac85ee5e88fa0a9e0a0d3d2a7dfe5bfc874cceaafa2a
      plan: H4sIAAAAAAACA91X/W8bNxL9VwYECvcOG2Ml2Yqk4nDIXXJtgLYJnKRFYfmMWe7sLi9ccssPq4Lh/70Ycle2jLRNgx7u4zeFO3zz5s3jjHMrDPYkNmJwSpIXheiVdPais2IjZudlWZaiEAO2JDaXlyKooEkUl+L7DgN0NnrqrK49DLgXV1fFpRiiG6xPMS8NhI7Ax6pXIZA78bCzrvYbeG5hb6NpHyJUcQ/SNg0R9NYR2CaQ+WsGlbazLjDmmxdfv/j7W8b8F8lQQGWtvrbuc2zpunU2DvAXOImmJnd9dn7yJ3j2Jme6jxycraMM99E5aY4dCfzj4tU34Cig0qdDdLJDT/Dlxat3r+FvP0zJR2pOBXIKRXE5UtWxN565PgLYwIFkAUcsMpKNYYgh3ZQu1rSBxjoglB3coI6sSK5lk2Q1sa/I8eFAdtBUAJr6g19gp0I3lvbFL0R0FjTK92BNyhM68pTTsifu21TArlOygx734AjrCcDG4FVNCT13K7NE43fkIFgYOzd2Q9powud/TqI/MEESPt+/13sGry6ev7hIP0eTOXWDcg/a+qTXvPxsZH3ktirWLYUkY4/uPQXFqa2RVGRNGlSa6iSco4EwUA0ucvcEX0IYyHlrQLGTlYfvMOqwAQzQWx+ABq+0NTA/Xa74sCYdEGblP58sC/AW0ADdkIE2kvccgNCgDICVjYHZ9iDRQEXS9gRxYJmerj4Dp9oufIDDPBPwEPj1odaAw+DsDYH6AKvF6XrxR7Fare9ZJSWwrj1/YMm5C9A424MNHTn4MZIPyhqfm+WxoTaiq1Or3h5M4QEdQbABtc/tcGhq24Oxyo92ZleAseBIWlefikK847edu5GLR51IJGVA2n6IgTxYo/ewY5lSKA8w0MoHn3F9sEOqna8mCoz9Onn5xIO0xpMJKXRvowMXNSUfHVkMfFC5CXp/movVqldhLFR5SM/7xAMZqfGGcsle9VGz1zKXwdlAMoCxoVOmHYFQc6u0truEhmYPftAqTD5PpAF7a9pMKtDgi9HGyrSA6SinQP9epbjJw4DaGhKFSOMlCV6Djz2jp6NxTCUWobOesue+evbdy2+/LODrl9+8fAtsT8NPPzfd7UET3qRhMEEzZhrHwBVUNpqx6jFnmgN+KmocJlixp3EK7+yObshBQ7tkP2Yz3eM2YwDHkTmeO8yedmhaStLnB44BzrJK/KKgtrHSyrSiEDzzfJRdBgXLuTxnRM38EztWEwP1ZMI0An1nd57JQc+1cWc71Xb8UCsbutzGRuV9+earZ0/m50tY4Kpsmll5hk05k6v5an5ePj3DebWqVrSel4hUnct1XVbLZlk2Z3W1bOYVUbOs5tViVmZUnmY+bZyrQqSaxObydlrlaXuIQvgf9WuNRmzE7VbUtkdltmKzfbyXtqLgM43pzW4ZaTutMf7XVhz2Vgo9Wl1bcVVshR0SsJdotuKuuOUrraMWA02ATc7d408JhKmmg+tDZHldpk9p62zF5nYr+MVmCtNKP8rH9RxfOMAeUx7jc1FbcXeXOH4MpdkvU8oL9WMJPVLtg6QYSZkhcoKy2Ir3tE/yPchwoLYVKfzgyknnWvVk/MNOktbpd4PaUxFcpMJEra+OiaJrpxu/+fNXmve4qIfi+G+j1sdnxobJMB+fafbpmR4qaeox9e8oh8MPZ8YHNCHFhf2QIfivTMJjG7DaDzPL9OiO2z3jdiumxO8o9j4heIma6ud2Z0Y98pfNZcl3d8QbmS9nK4zf2KRk2tAlrFGsJnd5tHyes1zPEUrxq1eVDuQ+0iz/Tw45qOZj//h5f5oQs0/zljKBWm7BAw6pS596tTyud/Tlb4LVJFWP+jHY6fkxnI9VcCjDHwipCXn63j3y7dXd1R0nmRbg/X8o/k1b8H9z5/0n18vvGAj/fXMx++uqEBIDattGEpvbxwYSGzFfy9UCl6vVoi6r2fKsOl/SDFeLpxXNkEqSa5JncomLxYxwvThfL8tGyvWipvKsXDZrcXf3M58PdSaQEQAA
